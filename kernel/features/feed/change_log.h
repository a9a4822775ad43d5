// One node's change log of one table: a record of token, time and key for each write that it has stored as a replica.
// This is a plain value, and change_logs.h moves its segments to and from the disk.
//
// Records are numbered, and a cursor is the number of the next record to read. A new log begins at a random number,
// and the numbers jump by a random amount at every start of the node. A cursor from another log, or from a run that a
// restored disk has forgotten, therefore does not fit.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "ashlar/types.h"
#include "features/feed/messages.h"

namespace ashlar::feed {

/// Consecutive records. Only the last segment of a log grows, and it has no file.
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
    /// The cursors of one run of the node, with both ends included.
    struct Run {
        std::uint64_t first = 0, end = 0;
    };
    /// The part that survives a clean stop.
    struct State {
        /// The node may have stored writes without a record up to this epoch, but not in a later one.
        Epoch unrecorded_through;
        bool has_dropped = false;
        std::deque<Run> runs;  ///< Oldest first, and never empty.
        std::deque<Segment> segments;
    };

    /// Begins an empty log. `random` chooses its first number.
    ChangeLog(std::uint64_t random, Epoch unrecorded_through);
    /// Continues a log after a clean stop.
    ChangeLog(std::uint64_t random, State saved);

    /// Returns the number of bytes that the record takes.
    std::size_t append(Token token, WallTime now, View key);
    /// The size of the segment that is growing.
    std::uint64_t open_bytes() const;
    void close_segment();
    /// Removes the oldest segment, which must exist. Cursors before its end no longer fit.
    Segment drop_oldest();

    std::uint64_t end() const { return state_.runs.back().end; }
    /// Whether the log has every record from this cursor on.
    bool fits(std::uint64_t cursor) const;
    /// Returns the first cursor, if the log has a record of every write that the node has stored after `epoch`.
    std::optional<std::uint64_t> complete_after(Epoch epoch) const;
    /// Returns the segment with the next record at or after a cursor that fits, or nullptr at the end of the log.
    Segment* segment_at(std::uint64_t cursor);
    std::uint64_t bytes() const { return bytes_; }
    const State& state() const { return state_; }
    std::deque<Segment>& segments() { return state_.segments; }

private:
    State state_;
    std::uint64_t bytes_ = 0;
};

/// Adds the segment's records of `tokens` from `out.next` on to `out`, until that has `limit` records, and advances
/// `out.next`. The keys point into the segment's data, which must be in memory.
void read_records(const Segment& segment, const TokenRange& tokens, WallTime now, std::size_t limit, LogResponse& out);

}  // namespace ashlar::feed
