// Operations on values that merge (resolver crdt) as the bytes of a put: docs/crdt.md. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ashlar::cli {

class CrdtOperation {
public:
    /// Where the steps that follow take effect: names of fields with slashes between; empty: the value itself.
    void at(std::string_view field);
    /// The same by names that may have slashes in them.
    void at(std::vector<std::string> names) { names_ = std::move(names); }
    void increment(std::int64_t amount);
    void add(std::string_view element) { begin(2, element); }
    void remove(std::string_view element) { begin(3, element); }
    void assign(std::string_view value) { begin(4, value); }
    void clear() { begin(5); }
    /// Changes nothing: the refusal names the kinds of the values that are there.
    void tell() { begin(6); }

    bool is_at_field() const { return !names_.empty(); }
    bool empty() const { return count_ == 0; }
    std::uint64_t steps() const { return count_; }
    std::size_t size() const { return steps_.size(); }
    std::string bytes() const;

private:
    void begin(char verb);
    void begin(char verb, std::string_view argument);

    std::vector<std::string> names_;
    std::string steps_;
    std::uint64_t count_ = 0;
};

}  // namespace ashlar::cli
