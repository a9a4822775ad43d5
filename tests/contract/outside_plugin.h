// Gives a contract suite access to the third-party plugin under test, which takes the place of the bundled plugins.
//
// ashlar-plugin-test checks the plugin with ashlard's loader, and then passes its path, its settings and the values of
// --promise in environment variables. These functions may be called from static initialisers, but are not thread-safe.
#pragma once

#include <dlfcn.h>

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <map>
#include <string>
#include <vector>

#include "ashlar/plugin.h"

namespace ashlar::contract {

/// Parses an environment variable that consists of NAME=VALUE lines.
inline std::map<std::string, std::string> named_values(const char* variable) {
    std::map<std::string, std::string> out;
    const char* given = std::getenv(variable);
    std::string rest = given == nullptr ? "" : given;
    while (!rest.empty()) {
        const std::size_t end = std::min(rest.find('\n'), rest.size());
        const std::size_t sign = rest.find('=');
        if (sign < end) out[rest.substr(0, sign)] = rest.substr(sign + 1, end - sign - 1);
        rest.erase(0, end + 1);
    }
    return out;
}

inline std::map<std::string, std::string> outside_settings() {
    return named_values("ASHLAR_PLUGIN_SETTINGS");
}

/// Returns the number that was given with --promise NAME=NUMBER, or `usual` if there was none.
inline std::uint64_t outside_promise(const std::string& name, std::uint64_t usual) {
    const auto promises = named_values("ASHLAR_PLUGIN_PROMISES");
    const auto found = promises.find(name);
    return found == promises.end() ? usual : std::strtoull(found->second.c_str(), nullptr, 10);
}

/// Returns the descriptor of the third-party plugin, or nullptr if the suite tests the bundled plugins. The descriptor
/// is a copy, padded to the current size, and its `revision` is the contract revision to test against.
inline const Descriptor* outside_plugin() {
    static const Descriptor* const found = []() -> const Descriptor* {
        const char* path = std::getenv("ASHLAR_PLUGIN_MODULE");
        if (path == nullptr) return nullptr;
        void* module = ::dlopen(path, RTLD_NOW | RTLD_LOCAL | RTLD_NODELETE);
        const void* symbol = module == nullptr ? nullptr : ::dlsym(module, "ashlar_plugin");
        if (symbol == nullptr) {
            std::fprintf(stderr, "%s\n", ::dlerror());
            std::exit(2);
        }
        static Descriptor copy{};
        const std::size_t size = static_cast<const Descriptor*>(symbol)->size;
        std::memcpy(static_cast<void*>(&copy), symbol, std::min(size, sizeof copy));
        copy.size = sizeof copy;
        copy.revision = static_cast<std::uint32_t>(outside_promise("revision", copy.revision));
        return &copy;
    }();
    return found;
}

}  // namespace ashlar::contract
