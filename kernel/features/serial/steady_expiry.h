// Expires values that were given their TTL by a clock that was far ahead.
//
// A lock that was taken for 30 seconds under a clock two days fast would otherwise be held for two days after that
// clock is corrected. The leader therefore times such a value on its monotonic clock, from when it first sees the
// value. The whole TTL has then passed, whichever wall clock is right. Event loop only.
#pragma once

#include <map>
#include <optional>

#include "kit/hash.h"
#include "kit/serial_entry.h"

namespace ashlar::serial {

/// Returns the TTL with which a value was written, or nothing if that is unknown. The entry has no field for the TTL.
/// By convention, the expiry time minus the write time is the TTL if it is a whole number of milliseconds.
inline std::optional<Duration> written_ttl(const kit::SerialEntry& entry) {
    if (!entry.has_value || entry.expires <= entry.time) return std::nullopt;
    const Duration ttl{entry.expires.us - entry.time.us};
    return ttl.us % milliseconds(1).us == 0 ? std::optional(ttl) : std::nullopt;
}

class SteadyExpiry {
public:
    bool has_run_out(View key, const kit::SerialEntry& entry, const Now& now, Duration clock_skew) {
        const auto ttl = entry.time > now.wall + clock_skew ? written_ttl(entry) : std::nullopt;
        if (!ttl) return false;
        const std::uint64_t version = kit::hash64(key, entry.writer ^ static_cast<std::uint64_t>(entry.time.us));
        if (const auto known = ends_.find(version); known != ends_.end()) return known->second <= now.steady;
        if (ends_.size() >= values_max) {
            // The map is full, so an arbitrary value is evicted. Its timer restarts when it is next seen.
            const auto neighbour = ends_.lower_bound(version);
            ends_.erase(neighbour == ends_.end() ? ends_.begin() : neighbour);
        }
        ends_.emplace(version, now.steady + *ttl);
        return false;
    }

private:
    static constexpr std::size_t values_max = 65'536;
    std::map<std::uint64_t, Instant> ends_;
};

}  // namespace ashlar::serial
