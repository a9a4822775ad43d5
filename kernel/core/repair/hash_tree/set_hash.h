// The hash of a set of entries: the sum, modulo 2^128, of the hashes of its members. So sets can be combined and taken
// apart in any order, and the hash of a range is the sum of its buckets.
//
// Two different sets have the same hash by an accident of one in 2^128. That is no protection against malice, since
// XXH3 has no secret. But a peer that lies gains nothing, since entries are only ever merged. The members are added,
// not combined by exclusive or, so that an entry counted twice shows. Plain value, any thread.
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

/// The hash of one entry, in the form on which all replicas agree (Joiner::settle as of one moment). The token follows
/// from the key, and each table has its own hashes.
inline SetHash hash_of(View key, View settled) {
    const kit::Hash128 hash = kit::checksum128(settled, kit::hash64(key));
    return SetHash{hash.low, hash.high};
}

}  // namespace ashlar::repair
