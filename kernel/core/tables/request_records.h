// Request records, which are stored in front of an entry and reveal that a retried write was applied twice. See
// docs/internals/decisions/066-a-repeated-write-is-one-write.md, and "Request records" in docs/internals/disk.md.
//
// A record says which request created which version, and outlives that version. Records older than the entry's
// *horizon* are dropped. Merging two entries takes the later horizon and the newest records of both, whatever their
// versions are. This merge is commutative, associative and idempotent.
#pragma once

#include <array>
#include <cstdint>

#include "ashlar/types.h"

namespace ashlar::tables {

/// Hashes a request ID with the value written, so that a different write with the same ID is not seen as a retry.
std::uint64_t fingerprint_of(const RequestId& request, bool remove, View value);

struct RequestRecord {
    std::uint64_t order = 0;  ///< 44 bits of milliseconds since 1970, followed by a 20-bit hash of the version's dot.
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
    /// A replica of the key has just fallen silent. Clients then retry what they had sent to it, so these writes are
    /// the most likely to have duplicates. They get their own list, from which later writes cannot evict them.
    bool in_doubt = false;
};

/// A view of an entry's records. The entry must outlive it.
class RequestRecords {
public:
    /// The sizes of an entry's two lists of records: the latest writes, and writes with NewRecord::in_doubt.
    static constexpr std::size_t latest_most = 32, in_doubt_most = 64;

    /// Accepts any bytes. An entry that does not begin with records has none.
    explicit RequestRecords(View entry);

    /// Returns the entry without its records, as the resolver created it.
    View plain() const { return plain_; }
    bool are_present() const { return are_present_; }
    bool is_canonical() const;
    bool has(std::uint64_t fingerprint) const;
    std::size_t size() const { return (lists_[0].size() + lists_[1].size()) / record_bytes; }
    RequestRecord operator[](std::size_t index) const;
    /// Returns the time of the newest record, or the earliest possible time if there is none.
    WallTime latest_time() const;

    /// Returns `plain` prefixed with these records.
    Bytes before(View plain) const;
    /// Returns `plain` prefixed with the merge of these records and `other`.
    Bytes joined_before(const RequestRecords& other, View plain) const;
    /// Returns `plain` prefixed with these records, plus `record` if given, minus those from before `horizon`.
    Bytes changed_before(const NewRecord* record, WallTime horizon, View plain) const;

private:
    static constexpr std::size_t record_bytes = 16;
    RequestRecords() = default;

    bool are_present_ = false;
    std::uint64_t horizon_ms_ = 0;  ///< Records from before this time are dropped.
    std::array<View, 2> lists_;     ///< The latest writes and those in doubt, each newest first.
    View plain_;
};

}  // namespace ashlar::tables
