// The values that the resolver suite writes: names, or integers for resolvers that accept nothing else. Not
// thread-safe.
#pragma once

#include <map>
#include <string>

#include "kit/text.h"
#include "outside_plugin.h"

namespace ashlar::contract {

/// Maps a test's value names to the stored values and back. name_of() returns an unknown value, such as a sum, as is.
class Values {
public:
    static std::string written(const std::string& name) {
        static const bool numbers = outside_promise("numbers", 0) != 0;
        if (!numbers) return name;
        const auto [at, is_new] = known().numbers.emplace(name, kit::text(1'000'000 + known().numbers.size()));
        if (is_new) known().names.emplace(at->second, name);
        return at->second;
    }
    static std::string name_of(View value) {
        const auto found = known().names.find(std::string(value));
        return found == known().names.end() ? std::string(value) : found->second;
    }

private:
    struct Known {
        std::map<std::string, std::string> numbers, names;
    };
    static Known& known() {
        static Known all;
        return all;
    }
};

}  // namespace ashlar::contract
