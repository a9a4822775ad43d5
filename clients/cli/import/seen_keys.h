// Detects repeated keys in an input. It stores 63-bit fingerprints in at most 64 MiB, and is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <vector>

namespace ashlar::cli::import {

class SeenKeys {
public:
    /// Records the key, and returns whether it was seen before.
    bool add(std::string_view key);
    bool contains(std::string_view key) const;

    /// repeated() counts the keys that occurred more than once, and repeats() their additional occurrences.
    std::int64_t repeated() const { return repeated_; }
    std::int64_t repeats() const { return repeats_; }
    /// Whether the table overflowed, in which case later keys are not tracked and the counts are lower bounds.
    bool full() const { return full_; }

private:
    std::size_t place_of(std::uint64_t print) const;
    void grow();

    /// Fingerprints, with the lowest bit set for repeated keys.
    std::vector<std::uint64_t> slots_ = std::vector<std::uint64_t>(1024);
    std::size_t used_ = 0;
    std::int64_t repeated_ = 0, repeats_ = 0;
    bool full_ = false;
};

}  // namespace ashlar::cli::import
