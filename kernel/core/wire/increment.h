// An atomic increment of a key in a serial table, and its result. Plain values.
#pragma once

#include <cstdint>
#include <limits>

namespace ashlar::wire {

struct Increment {
    std::int64_t amount = 0;
    /// Inclusive bounds on the result.
    std::int64_t min = std::numeric_limits<std::int64_t>::min(), max = std::numeric_limits<std::int64_t>::max();
    bool only_existing = false;
    /// An existing counter that has no expiry time gets the request's TTL too.
    bool adds_ttl = false;
};

struct IncrementResult {
    /// The numbers match the Thrift API, and are stored on disk. Requests other than increments have `none`.
    enum class Outcome : std::uint8_t { none, applied, out_of_bounds, overflow, not_a_number, missing };
    Outcome outcome = Outcome::none;
    std::int64_t value = 0;  ///< The key's value after the request, or 0 if it holds no number.
    bool operator==(const IncrementResult&) const = default;
};

}  // namespace ashlar::wire
