// The summary that a Merkle tree keeps of a set of entries, and how expiries and purges change it.
//
// Plain values, usable on any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>

#include "ashlar/host.h"
#include "ashlar/types.h"
#include "repair/hash_tree/set_hash.h"

namespace ashlar::repair {

inline constexpr TokenRange whole_circle{0, ~Token{0}};
inline constexpr WallTime no_moment{std::numeric_limits<std::int64_t>::max()};
/// A time that is earlier than every clock reading and every cutoff for purging tombstones.
inline constexpr WallTime before_all{-1};

inline bool overlap(const TokenRange& a, const TokenRange& b) {
    return a.first <= b.last && b.first <= a.last;
}

/// Returns the current time and the tombstone purge cutoff (`permit`) for which a hash is computed. The cutoff is
/// capped at the current time, because a value cannot be purged before it has expired.
inline Keep hashing_keep(WallTime now, WallTime permit) {
    return {now, std::min(permit, now)};
}

/// The difference between two sets of entries. Its arithmetic wraps around, so differences can be applied in any order.
struct Delta {
    SetHash sum;
    std::uint32_t keys = 0;
    std::uint32_t tombstones = 0;
    std::uint64_t bytes = 0;

    friend Delta operator-(const Delta& a, const Delta& b) {
        return {a.sum - b.sum, a.keys - b.keys, a.tombstones - b.tombstones, a.bytes - b.bytes};
    }
    bool operator==(const Delta&) const = default;
};

/// A change of one entry that needs no write: one of its values expires, or its tombstones become purgeable.
struct Transition {
    enum class Kind : std::uint8_t { expiry, purge };
    Kind kind = Kind::expiry;
    WallTime at;
    Delta delta;

    bool is_due(const Keep& keep) const { return kind == Kind::expiry ? at <= keep.now : at < keep.forget_before; }
};

/// The hash and the size of a set of entries, and the range of times and purge cutoffs for which they are valid.
struct Content {
    SetHash sum;
    std::uint32_t keys = 0;
    std::uint32_t tombstones = 0;    ///< Keys that have only tombstones.
    WallTime expires = no_moment;    ///< A lower bound on the time of the next expiry.
    WallTime forgotten = no_moment;  ///< A lower bound on the time of the next purge.
    WallTime expired = before_all;   ///< The time of the latest expiry that the hash reflects.
    WallTime purged = before_all;    ///< The time of the latest purge that the hash reflects.
    std::uint64_t bytes = 0;         ///< The size that counts towards a quota (tables/table_usage.h).

    bool has_due_transitions(const Keep& keep) const { return expires <= keep.now || forgotten < keep.forget_before; }
    bool holds(const Keep& keep) const {
        return !has_due_transitions(keep) && expired <= keep.now && purged < keep.forget_before;
    }
    /// Whether the hash is valid at all times, because none of its entries expires or is purged.
    bool is_timeless() const {
        return expires == no_moment && forgotten == no_moment && expired == before_all && purged == before_all;
    }
    WallTime& next(Transition::Kind kind) { return kind == Transition::Kind::expiry ? expires : forgotten; }
    WallTime& latest(Transition::Kind kind) { return kind == Transition::Kind::expiry ? expired : purged; }
    Delta totals() const { return {sum, keys, tombstones, bytes}; }
    bool operator==(const Content&) const = default;

    Content& operator+=(const Delta& delta) {
        sum += delta.sum;
        keys += delta.keys;
        tombstones += delta.tombstones;
        bytes += delta.bytes;
        return *this;
    }
    Content& operator+=(const Content& other) {
        *this += other.totals();
        expires = std::min(expires, other.expires);
        forgotten = std::min(forgotten, other.forgotten);
        expired = std::max(expired, other.expired);
        purged = std::max(purged, other.purged);
        return *this;
    }
    /// Applies an expiry or a purge whose time has come.
    void include(const Transition& transition) {
        *this += transition.delta;
        latest(transition.kind) = std::max(latest(transition.kind), transition.at);
    }
};

/// All entries of one token, as a scan found them.
struct TokenContent {
    Token token = 0;
    Content content;
};

}  // namespace ashlar::repair
