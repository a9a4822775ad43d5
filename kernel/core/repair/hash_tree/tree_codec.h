// Encodes the hash trees at a clean stop, for the next start. docs/internals/disk.md describes the format.
//
// A tree that wrongly calls a bucket known would prove different replicas equal. So a record names the conditions under
// which it is true (ValidityStamp). It is refused as a whole unless all of them still hold and every byte is intact.
// Purge permits end with the process, so buckets with tombstones are saved as stale. Pure values; reading takes memory
// for the bytes that are there, not for what they claim.
#pragma once

#include <cstdint>
#include <map>

#include "ashlar/result.h"
#include "ashlar/storage_engine.h"
#include "repair/hash_tree/forest.h"

namespace ashlar::repair {

/// The conditions under which a record is true.
struct ValidityStamp {
    NodeId node;
    std::uint32_t life = 0;  ///< ledger::State::life
    Sequence applied = 0;    ///< of the engine
    WallTime at{0};          ///< now: no earlier than the time of the record
    std::uint64_t ways = 0;  ///< how entries are hashed (ways_of)
    std::uint32_t full = 0;  ///< HashTrees::full
};

/// Identifies how entries are hashed: the version of the hash, and each resolver's tag and capabilities, by plugin
/// name.
std::uint64_t ways_of(const std::map<std::string, std::uint64_t>& resolver_capabilities);

class TreeRecording {
public:
    /// The largest size of a piece. A record that would exceed bytes_max saves its last buckets as stale.
    static constexpr std::size_t piece_bytes = 1u << 20;
    static constexpr std::uint64_t bytes_max = 64u << 20;

    /// The forest must outlive this and must not be marked meanwhile, or the record is false.
    TreeRecording(const HashTrees& forest, const ValidityStamp& bond) : forest_(forest), bond_(bond) {}
    /// The next piece; empty: the record is complete.
    Bytes next();

private:
    Bytes head();
    Bytes piece(View body);

    const HashTrees& forest_;
    ValidityStamp bond_;
    bool begun_ = false;
    bool ended_ = false;
    std::uint64_t seal_ = 0;  ///< hash of the head, so that pieces of another record do not fit
    std::uint32_t pieces_ = 0;
    std::uint64_t bytes_ = 0;
    TableId table_{0};  ///< being written
    Token at_ = 0;      ///< its next bucket
};

/// `now`: the conditions at this start. Fails with corrupt (damaged), unsupported (another format) or conflict (a
/// condition does not hold).
Result<std::map<TableId, BucketTree>> read_trees(View bytes, const ValidityStamp& now);

}  // namespace ashlar::repair
