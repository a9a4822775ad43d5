// Generates the values that `ashlar bench` writes, and verifies those that it reads.
//
// A value begins with the numbers of its key, its run and its version. The rest is derived from these, so that every
// byte can be checked without storing the value. It compresses by about half, as text does.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ashlar::cli::bench {

class Values {
public:
    static constexpr int bytes_min = 16;

    Values(std::uint32_t run, int bytes);

    void make(std::int64_t key, std::uint32_t version, std::string& out) const;

    struct Stamp {
        bool is_right = false;      ///< The value is one that was written to this key.
        std::uint32_t version = 0;  ///< The version in this run, or 0 if an earlier run wrote the value.
    };
    Stamp read(std::int64_t key, std::string_view value) const;

private:
    std::size_t begin_of(std::int64_t key, std::uint32_t run, std::uint32_t version) const;

    std::uint32_t run_;
    std::size_t bytes_;
    std::string pool_;  ///< The text that values are cut from, wrapping around at its end.
};

/// Tracks which versions of each key a read may return. A version is stale if it was replaced before the read began.
class History {
public:
    explicit History(std::int64_t keys) : keys_(static_cast<std::size_t>(keys)) {}

    std::int64_t keys() const { return static_cast<std::int64_t>(keys_.size()); }
    std::int64_t add_key() {
        keys_.emplace_back();
        return keys() - 1;
    }

    enum class Outcome : std::uint8_t { written, refused, unknown };
    /// Records the start of a write, and returns its version.
    std::uint32_t begin(std::int64_t key);
    void end(std::int64_t key, Outcome outcome);
    /// The oldest version that a read starting now may return. 0 allows any version, and also a missing key.
    std::uint32_t oldest(std::int64_t key) const { return of(key).oldest; }

private:
    /// The write history of one key. Writes that overlap in time form a group, and any write of the group may end up as
    /// the key's value. `group` is the first version of the current group.
    struct Key {
        std::uint32_t last = 0, oldest = 0, group = 0;
        std::uint16_t under_way = 0;
        bool is_written = false;  ///< A write of the current group has succeeded.
        bool is_open = false;     ///< A write had an unknown outcome, so it may still be applied at any time.
    };
    const Key& of(std::int64_t key) const { return keys_[static_cast<std::size_t>(key)]; }

    std::vector<Key> keys_;
};

}  // namespace ashlar::cli::bench
