// The messages of anti-entropy (kernel/core/repair). They use the background channel.
#pragma once

#include <cstdint>
#include <vector>

#include "ashlar/ring.h"
#include "ashlar/types.h"
#include "wire/ref.h"
#include "wire/scan_line.h"

namespace ashlar::wire {

/// A subset of the keys of one token. A key belongs to it if the top `bits` bits of its kit::hash64 are in `slices`.
struct KeySlices {
    std::uint8_t bits = 0;              ///< If 0, all keys are included.
    std::vector<std::uint32_t> slices;  ///< Sorted.
};
inline constexpr std::uint8_t slice_bits_max = 32;
/// The maximum number of slices in a request, and of their hashes in a response.
inline constexpr std::size_t slices_max = 16'384;

/// Asks for the hashes of some token ranges of a table (repair/hash_tree/set_hash.h), so that replicas can find their
/// differences without exchanging entries. Entries are hashed as if values had expired up to `as_of` and tombstones
/// been purged up to `forget_before`, so that replicas agree even if they really do both at different times.
struct HashRequest {
    Ref ref;
    Epoch epoch;
    TableId table;
    WallTime as_of{0};
    WallTime forget_before{0};  ///< The time before which the sender may purge tombstones, or 0.
    bool by_token = false;      ///< Asks for a hash per token of a single range, instead of one per range.
    bool proof = false;         ///< The receiver responds only once all hashed entries are synced.
    std::vector<TokenRange> pieces;
    // If not 0, `pieces` is a single token. Its keys in `within` are grouped by this many top bits of their hash, and
    // each group is hashed separately.
    std::uint8_t slice_bits = 0;
    KeySlices within = {};
};
struct PieceSum {
    std::uint64_t low = 0, high = 0;
    std::uint32_t keys = 0;
};
struct TokenSum {
    Token token = 0;
    std::uint64_t low = 0, high = 0;
};
struct HashResponse {
    Ref ref;
    Fault fault;
    std::vector<PieceSum> pieces;  ///< One hash for each requested range. Empty with `by_token`.
    std::vector<TokenSum> tokens;  ///< With `by_token`, the tokens that have entries, sorted.
    Token through = 0;             ///< With `by_token`, the last token that the response covers.
    WallTime forget_before{0};     ///< The responder's purge cutoff. If later than the request's, no hashes are sent.
    bool clear = false;            ///< The responder holds no hint that could bring back an older version.
    WallTime wall{0};              ///< The responder's clock. No version that it creates from now on is older.
    std::uint32_t load_milli = 0;
    std::uint8_t slice_bits = 0;  ///< As requested. If not 0, `tokens` holds slices instead of tokens.
};
/// A list of entries in its wire encoding, compressed as one LZ4 block.
struct CompressedLines {
    View block;                       ///< Empty if the entries are not compressed.
    std::uint32_t decoded_bytes = 0;  ///< The size of the encoding before compression.
};
/// Asks for the entries of these token ranges in the engine's order, as many as fit into one message.
struct FetchRequest {
    Ref ref;
    Epoch epoch;
    TableId table;
    WallTime as_of{0};
    WallTime forget_before{0};
    std::vector<TokenRange> pieces;  ///< Sorted.
    bool resume = false;             ///< The fetch starts strictly after (after_token, after_key).
    Token after_token = 0;
    View after_key;
    std::uint32_t entries_max = 0;
    KeySlices only = {};
    bool may_compress = false;  ///< Since protocol 19: the response may hold `compressed` instead of `lines`.
};
struct FetchResponse {
    Ref ref;
    Fault fault;
    std::vector<ScanLine> lines;
    bool more = false;  ///< A limit was reached, and the next fetch resumes after (through, through_key).
    Token through = 0;
    View through_key;
    std::uint32_t too_large = 0;  ///< The number of entries that were left out because they exceed a frame.
    std::uint32_t load_milli = 0;
    CompressedLines compressed = {};  ///< Since protocol 19.
};
/// Entries that the receiver merges with its own. It acknowledges them once they are synced.
struct PushEntries {
    Ref ref;
    Epoch epoch;
    TableId table;
    std::vector<ScanLine> lines;
};
struct EntriesAck {
    Ref ref;
    Fault fault;
    std::uint32_t load_milli = 0;
};
/// Reports the end of an anti-entropy round. If `proven` is set, every replica of these tokens now holds everything
/// that any of them held when the round began.
struct SyncResult {
    Epoch epoch;
    TableId table;
    TokenRange tokens;
    Duration age{0};            ///< The time since the round began.
    WallTime forget_before{0};  ///< Tombstones from before this time may be purged. 0 permits no purge.
    bool proven = true;         ///< If false, this only announces that the sender is in charge of the partition.
};

// The messages below compare partition groups. A group is all partitions, in any table, with the same replicas.

/// A run of a group's partitions in one table, numbered in token order (repair/scheduler/partition_groups.h).
struct GroupCells {
    TableId table;
    std::uint32_t first = 0, last = 0;
    bool operator==(const GroupCells&) const = default;
};
/// Asks a replica for its hashes of a group. `table` and `token` identify the group by one of its partitions.
struct GroupRequest {
    Ref ref;
    Epoch epoch;
    TableId table;
    Token token = 0;
    WallTime as_of{0};
    bool by_partition = false;         ///< Asks for a hash per partition of `table`, instead of one per table.
    std::uint64_t low = 0, high = 0;   ///< Without `by_partition`, the sender's combined hash of all tables.
    std::vector<GroupCells> left_out;  ///< Without `by_partition`, the partitions to exclude from the hashes.
};
/// The hash of the table or partition with the number `of`. A response omits empty tables and partitions.
struct GroupSum {
    std::uint32_t of = 0;
    bool known = true;  ///< False if some entries would have to be read to compute the hash.
    std::uint64_t low = 0, high = 0;
    std::uint32_t keys = 0;
};
struct GroupResponse {
    Ref ref;
    Fault fault;
    bool equal = false;  ///< The combined hash equals the requester's, so `sums` is empty.
    std::vector<GroupSum> sums;
    std::uint32_t load_milli = 0;
};
/// Like SyncResult, for all partitions of a group in all tables, except those in `left_out`.
struct GroupResult {
    Epoch epoch;
    TableId table;
    Token token = 0;
    Duration age{0};
    bool proven = true;
    std::vector<GroupCells> left_out;
};

/// Asks a member, before a tombstone purge, to confirm that it has no hints and no data outside its own partitions.
struct ClearRequest {
    Ref ref;
    Epoch epoch;          ///< The epoch of the sender's ring.
    WallTime as_of{0};    ///< The sender's clock.
    bool of_all = false;  ///< The receiver asks all members on the sender's behalf.
};
struct ClearResponse {
    Ref ref;
    Fault fault;
    WallTime wall{0};                 ///< The earliest clock among the members that were asked.
    std::vector<NodeId> withheld_by;  ///< The members that have hints or leftover data, or did not respond.
};

}  // namespace ashlar::wire
