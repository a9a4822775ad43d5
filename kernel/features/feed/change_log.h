// One node's change log of one table: a record of token, time and key for each write that it has stored as a replica.
// This is a plain value, and change_logs.h moves its segments to and from the disk.
//
// Records are numbered, and a cursor is the number of the next record to read. A new log begins at a random number, and
// the numbers jump by a random amount at every start of the node. A cursor from another log, or from a run that a
// restored disk has forgotten, is therefore recognised as invalid.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "ashlar/types.h"
#include "features/feed/messages.h"

namespace ashlar::feed {

/// A series of consecutive records of a change log. Only the last segment of a log grows, and it has no file.
struct Segment {
    std::uint64_t first = 0;
    std::uint32_t records = 0;
    std::uint64_t bytes = 0;
    std::uint64_t checksum = 0;  ///< Set when the segment is closed.
    WallTime newest{0};
    bool is_closed = false;
    bool has_file = false;
    std::shared_ptr<Bytes> data = {};  ///< Empty while the records are only in the file.
    std::uint64_t end() const { return first + records; }
};

class ChangeLog {
public:
    /// The range of record numbers from one start of the node until its stop. Both ends are valid cursors.
    struct Run {
        std::uint64_t first = 0, end = 0;
    };
    /// The part of a change log that is saved across a clean stop.
    struct State {
        /// The log has a record of every write that was stored after this epoch. Earlier writes may have none.
        Epoch unrecorded_through;
        bool has_dropped = false;
        std::deque<Run> runs;  ///< Oldest first, and never empty.
        std::deque<Segment> segments;
    };

    /// Begins an empty log. `random` chooses its first number.
    ChangeLog(std::uint64_t random, Epoch unrecorded_through);
    /// Continues a log after a clean stop.
    ChangeLog(std::uint64_t random, State saved);

    /// Appends a record of a write, and returns the number of bytes that the record takes.
    std::size_t append(Token token, WallTime now, View key);
    /// The size of the segment that is growing.
    std::uint64_t open_bytes() const;
    void close_segment();
    /// Removes the oldest segment, which must exist. Cursors before its end become invalid.
    Segment drop_oldest();

    std::uint64_t end() const { return state_.runs.back().end; }
    /// Whether the log has every record from this cursor on.
    bool fits(std::uint64_t cursor) const;
    /// Returns the log's first cursor, or nothing if the log lacks a record of some write stored after `epoch`.
    std::optional<std::uint64_t> complete_after(Epoch epoch) const;
    /// Returns the segment with the next record at or after a valid cursor, or nullptr at the end of the log.
    Segment* segment_at(std::uint64_t cursor);
    std::uint64_t bytes() const { return bytes_; }
    const State& state() const { return state_; }
    std::deque<Segment>& segments() { return state_.segments; }

private:
    State state_;
    std::uint64_t bytes_ = 0;
};

/// Appends to `out` the segment's records that lie in `tokens`, starting at `out.next`, which it advances. It stops
/// when `out` has `limit` records. The keys point into the segment's data, which must be in memory.
void read_records(const Segment& segment, const TokenRange& tokens, WallTime now, std::size_t limit, LogResponse& out);

}  // namespace ashlar::feed
