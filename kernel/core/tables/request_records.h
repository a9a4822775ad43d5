// The records of recent requests that stand in front of an entry, by which a write that was made twice is known as one
// (docs/internals/decisions/066-a-repeated-write-is-one-write.md; the bytes are in docs/internals/disk.md, "Request
// records").
//
// A record says which request made which version, and stays when the version is replaced. The records of two entries
// are joined apart from their versions: the later horizon, and the newest of each list's union that are not before it.
// That is commutative, associative and idempotent whatever the lists hold. Plain values, any thread.
#pragma once

#include <array>
#include <cstdint>

#include "ashlar/types.h"

namespace ashlar::tables {

/// Stands for a request id with what it writes. Another write with the same id is no repeat, and has another one.
std::uint64_t fingerprint_of(const RequestId& request, bool remove, View value);

struct RequestRecord {
    std::uint64_t order = 0;  ///< 44 bits of milliseconds since 1970, then 20 bits of a hash of the version's dot
    std::uint64_t fingerprint = 0;
    auto operator<=>(const RequestRecord&) const = default;

    static constexpr int dot_bits = 20;
    static constexpr std::uint64_t time_max_ms = ~std::uint64_t{0} >> dot_bits;
    static std::uint64_t hash_of(const Dot& dot);
    std::uint64_t time_ms() const { return order >> dot_bits; }
    std::uint64_t dot_hash() const { return order & ((std::uint64_t{1} << dot_bits) - 1); }
};

/// What a write adds to the records of its key.
struct NewRecord {
    std::uint64_t fingerprint = 0;
    Dot dot;
    WallTime now;
    /// An owner of the key has just fallen silent. Clients then repeat what they had sent to it, so these writes are
    /// the likeliest to have a duplicate, and the later ones of a busy key must not push them out.
    bool in_doubt = false;
};

/// Borrows the entry.
class RequestRecords {
public:
    /// How many of the latest writes an entry remembers, and how many of the first in doubt.
    static constexpr std::size_t latest_most = 32, in_doubt_most = 64;

    /// Any bytes: those that do not begin with records have none.
    explicit RequestRecords(View entry);

    /// The entry as its resolver made it.
    View plain() const { return plain_; }
    bool stand_there() const { return stand_there_; }
    bool is_canonical() const;
    bool has(std::uint64_t fingerprint) const;
    std::size_t size() const { return (lists_[0].size() + lists_[1].size()) / record_bytes; }
    RequestRecord operator[](std::size_t index) const;

    /// These records in front of another plain entry.
    Bytes before(View plain) const;
    /// The same with those of `other`.
    Bytes joined_before(const RequestRecords& other, View plain) const;
    /// The same with one more, if given, and without those from before `horizon`.
    Bytes changed_before(const NewRecord* record, WallTime horizon, View plain) const;

private:
    static constexpr std::size_t record_bytes = 16;
    RequestRecords() = default;

    bool stand_there_ = false;
    std::uint64_t horizon_ms_ = 0;  ///< records from before are forgotten
    std::array<View, 2> lists_;     ///< the latest, and those in doubt; each has the newest first
    View plain_;
};

}  // namespace ashlar::tables
