// A follower's position: everything that a node needs to continue its feed. Nodes keep no state for followers.
//
// A position is opaque to clients and grants nothing. Its checksum detects accidents, and no content can make a node do
// more than answer with a wrong page. docs/internals/wire.md has the encoding.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ashlar/result.h"
#include "request/coordinator/internal_reads.h"

namespace ashlar::feed {

/// How far the follower has read one member's change log.
struct LogCursor {
    enum class State : std::uint8_t {
        complete,  ///< No record was missed.
        joined,    ///< The member joined after `epoch`, and its log has yet to be read from the beginning.
        gap,       ///< Records were missed.
        repaired,  ///< Records were missed, but their writes have since reached all replicas.
    };
    NodeId node;
    State state = State::complete;
    std::uint64_t next = 0;     ///< The next record to read. It is 0 while the member has never responded.
    Epoch epoch = {};           ///< The member's epoch when its log was last read to the end.
    std::uint64_t gap_end = 0;  ///< Where reading resumed after the gap.
    Epoch gap_since = {};       ///< The missed records are from this epoch or later.
    /// The first record before `next` whose key could not be read, or 0. The log is read again from there.
    std::uint64_t held = 0;
    /// The follower has caught up since the gap, so it has received the missed writes, if they were acknowledged, from
    /// the other replicas' logs.
    bool is_bridged = false;
    bool has_gap() const { return state >= State::gap; }
    bool operator==(const LogCursor&) const = default;
};

struct Snapshot {
    request::ScanPlace after;
    Epoch began;  ///< The latest epoch that any member knew when the snapshot began.
    bool operator==(const Snapshot&) const = default;
};

struct Position {
    std::uint64_t cluster = 0;  ///< The cluster's random ID (ledger::Agreed::origin).
    TableId table;
    TokenRange tokens;
    bool is_local = false;  ///< Only the members of `datacentre` are read.
    std::string datacentre;
    Epoch epoch;                  ///< The epoch whose members `logs` lists.
    std::vector<LogCursor> logs;  ///< Sorted by node.
    std::uint32_t lost_logs = 0;  ///< The number of members that have left with records that were not read.
    /// At some time since the follower last caught up, a quorum was a single replica. A gap in one log can then hide a
    /// write.
    bool was_unreplicated = false;
    bool needs_snapshot = false;  ///< A snapshot is due, but too many members are unreachable to begin it.
    bool is_behind = false;       ///< The last page did not reach the end of the logs.
    /// Whether the next page begins with a key of the snapshot. Pages alternate, so that neither the snapshot nor the
    /// logs are starved.
    bool snapshot_first = false;
    std::optional<Snapshot> snapshot;

    Level level() const { return is_local ? Level::local_quorum : Level::quorum; }
    bool operator==(const Position&) const = default;
};

/// Uses the oldest format that can express the position.
Bytes encode_position(const Position& position);
/// Fails with invalid_request if the bytes are not a position.
Result<Position> decode_position(View bytes);

/// Divides the ring into `shares` equal ranges, and returns number `share`, counted from 1. Fails with invalid_request.
Result<TokenRange> tokens_of_share(std::int32_t share, std::int32_t shares);
/// Restricts a position to some of its tokens.
void narrow(Position& position, const TokenRange& tokens);

}  // namespace ashlar::feed
