// What nodes say in anti-entropy (kernel/core/repair), in the background. Included by message.h.
#pragma once

#include <cstdint>
#include <vector>

#include "ashlar/ring.h"
#include "ashlar/types.h"
#include "wire/ref.h"
#include "wire/scan_line.h"

namespace ashlar::wire {

/// Some of the keys of one token: those whose kit::hash64 begins with one of these numbers of so many bits.
struct KeySlices {
    std::uint8_t bits = 0;              ///< 0: all keys
    std::vector<std::uint32_t> slices;  ///< sorted
};
inline constexpr std::uint8_t slice_bits_max = 32;
/// Slices that a message names, and that an answer has sums of.
inline constexpr std::size_t slices_max = 16'384;
/// The first in which keys of one token are compared.
inline constexpr std::uint8_t protocol_of_slices = 11;

/// What pieces of a table hold, as sums (repair/hash_tree/set_hash.h): how replicas find where they differ without
/// showing what they hold. Entries are summed in the form they settle to as of (as_of, forget_before), so that replicas
/// which expire and forget at different moments agree.
struct HashRequest {
    Ref ref;
    Epoch epoch;
    TableId table;
    WallTime as_of{0};
    WallTime forget_before{0};  ///< the permit the asker knows of; 0: none
    bool by_token = false;      ///< the sums of each token of the one piece, not of the pieces
    bool proof = false;         ///< answered only once all that was summed is synced
    std::vector<TokenRange> pieces;
    // Since protocol 11.
    /// Given: the one piece is one token, and the sums are those of the slices of so many bits in `within`.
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
    std::vector<PieceSum> pieces;  ///< one for each that was asked; by token: none
    std::vector<TokenSum> tokens;  ///< by token: sorted; tokens that hold nothing are left out
    Token through = 0;             ///< by token: so far the answer goes
    WallTime forget_before{0};  ///< the newest permit this node knows of; above the asked one, the sums are not given
    bool clear = false;         ///< it keeps no hint, for anybody, that could bring something older
    WallTime wall{0};           ///< its clock: no version it names from here on has an earlier one
    std::uint32_t load_milli = 0;
    // Since protocol 11.
    std::uint8_t slice_bits = 0;  ///< as it was asked; given: `tokens` has slices in the place of tokens
};
/// The entries of these pieces, in the engine's order, as far as one message goes.
struct FetchRequest {
    Ref ref;
    Epoch epoch;
    TableId table;
    WallTime as_of{0};
    WallTime forget_before{0};
    std::vector<TokenRange> pieces;  ///< sorted
    bool resume = false;             ///< strictly behind (after_token, after_key)
    Token after_token = 0;
    View after_key;
    std::uint32_t entries_max = 0;
    KeySlices only = {};  ///< since protocol 11
};
struct FetchResponse {
    Ref ref;
    Fault fault;
    std::vector<ScanLine> lines;
    bool more = false;  ///< the bounds ended it: resume behind (through, through_key)
    Token through = 0;
    View through_key;
    std::uint32_t too_large = 0;  ///< entries that fit no frame: left out
    std::uint32_t load_milli = 0;
};
/// Entries to be joined with what is held; acknowledged once they are synced.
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
/// A round is over. Proven: all that any owner of these tokens held when it began, all of them hold now.
struct SyncResult {
    Epoch epoch;
    TableId table;
    TokenRange tokens;
    Duration age{0};            ///< since the round began
    WallTime forget_before{0};  ///< tombstones written before may be purged; 0: none
    bool proven = true;         ///< else it says only that the sender looks after this partition
};

// ---- partitions that the same nodes hold, of all tables, compared together ----

/// Some partitions of a group (repair/scheduler/partition_groups.h) in one table, counted in the order of their tokens.
struct GroupCells {
    TableId table;
    std::uint32_t first = 0, last = 0;
    bool operator==(const GroupCells&) const = default;
};
/// Asks an owner for its hashes of a group. Table and token name one partition of it.
struct GroupRequest {
    Ref ref;
    Epoch epoch;
    TableId table;
    Token token = 0;
    WallTime as_of{0};
    bool by_partition = false;         ///< the hash of each partition of this table, instead of each table's
    std::uint64_t low = 0, high = 0;   ///< by table: what all of them add up to at the sender
    std::vector<GroupCells> left_out;  ///< by table: not counted
};
/// Of a table, or of a partition of the table asked about. What holds nothing is left out.
struct GroupSum {
    std::uint32_t of = 0;
    bool known = true;  ///< else something in it would have to be read first
    std::uint64_t low = 0, high = 0;
    std::uint32_t keys = 0;
};
struct GroupResponse {
    Ref ref;
    Fault fault;
    bool equal = false;  ///< all tables add up to the same here: there are no sums
    std::vector<GroupSum> sums;
    std::uint32_t load_milli = 0;
};
/// As SyncResult, for all partitions of the group in all tables, without those left out.
struct GroupResult {
    Epoch epoch;
    TableId table;
    Token token = 0;
    Duration age{0};
    bool proven = true;
    std::vector<GroupCells> left_out;
};

inline constexpr std::uint8_t protocol_of_clear_surveys = 13;
/// Asks whether a member is clear: it has no hints, and holds nothing outside its own partitions.
struct ClearRequest {
    Ref ref;
    Epoch epoch;          ///< of the ring
    WallTime as_of{0};    ///< the sender's clock
    bool of_all = false;  ///< asks the surveyor to put the question to all members
};
struct ClearResponse {
    Ref ref;
    Fault fault;
    WallTime wall{0};                 ///< the lowest clock of the members that were asked
    std::vector<NodeId> withheld_by;  ///< those of them that are not clear, or did not respond
};

}  // namespace ashlar::wire
