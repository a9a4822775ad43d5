// The hash of a set of entries is the sum of the entries' hashes, modulo 2^128. Entries can therefore be added and
// removed in any order, and the hash of a range is the sum of the hashes of its buckets.
//
// Two different sets collide with a probability of one in 2^128. XXH3 is not keyed, so this does not protect against an
// attacker, but a false hash cannot replace data, because entries are only ever merged. The hashes are added rather
// than combined by exclusive or, so that counting an entry twice changes the result. Usable on any thread.
//
// Source: M. Bellare and D. Micciancio, "A New Paradigm for Collision-free Hashing: Incrementality at Reduced Cost",
// EUROCRYPT 1997, section 5 (AdHash).
#pragma once

#include <cstdint>

#include "ashlar/types.h"
#include "kit/checksum.h"
#include "kit/hash.h"

namespace ashlar::repair {

struct SetHash {
    std::uint64_t low = 0, high = 0;

    SetHash& operator+=(const SetHash& other) {
        low += other.low;
        high += other.high + (low < other.low ? 1 : 0);
        return *this;
    }
    SetHash& operator-=(const SetHash& other) {
        high -= other.high + (low < other.low ? 1 : 0);
        low -= other.low;
        return *this;
    }
    friend SetHash operator+(SetHash a, const SetHash& b) { return a += b; }
    friend SetHash operator-(SetHash a, const SetHash& b) { return a -= b; }
    bool operator==(const SetHash&) const = default;
};

/// Hashes one entry in compacted form (Joiner::settle), which is the same on all replicas for a given time and cutoff.
/// The token and the table are left out, because the key determines the token and each table has its own tree.
inline SetHash hash_of(View key, View settled) {
    const kit::Hash128 hash = kit::checksum128(settled, kit::hash64(key));
    return SetHash{hash.low, hash.high};
}

}  // namespace ashlar::repair
