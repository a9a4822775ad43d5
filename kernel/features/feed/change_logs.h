// The change logs of all tables that have a feed: which logs exist, how much they keep, and when their segments are
// written, read and removed. Event loop only.
//
// Recording a write only appends to memory and cannot fail. Whatever goes wrong afterwards drops the oldest records,
// which followers notice as a gap.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <vector>

#include "ashlar/host.h"
#include "features/feed/log_files.h"
#include "port/limits.h"
#include "port/works.h"

namespace ashlar::feed {

class ChangeLogs {
public:
    /// Without `files`, the logs keep only what fits in memory. `run_id` is a random number drawn at this start.
    ChangeLogs(LogFiles* files, port::Works& works, const port::Limits& limits, Log& log, Meter& meter,
               std::uint64_t run_id);

    /// Continues the saved logs if the node stopped cleanly, and starts empty logs for the other tables with a feed.
    void open(const ledger::Agreed& state);
    /// Creates and drops logs to match new table settings. A change of the replication factor starts a new log. Returns
    /// true if a log was dropped.
    bool follow(const ledger::Agreed& before, const ledger::Agreed& now);
    /// Replaces all logs with empty ones, because the node may have lost writes that they record.
    void begin_again(const ledger::Agreed& state);

    bool any() const { return !logs_.empty(); }
    /// Returns nullptr if the table has no feed. The log is valid until the next change of the cluster metadata.
    ChangeLog* find(TableId table);
    void record(ChangeLog& log, const EntryKey& key, WallTime now);

    using Then = std::function<void(const port::Turn&)>;
    /// Reads a segment into memory, or drops it and the older ones if its file is damaged.
    void load(const port::Turn& turn, TableId table, const Segment& segment, Then then);
    /// Drops records that are too old, or all files if the disk is full, and starts the next file operation.
    void pump(const port::Turn& turn, bool is_disk_full);
    /// Saves the logs for the next start. No write may follow.
    void seal(const port::Turn& turn, const ledger::State& state, Then then);

private:
    struct Kept {
        ChangeLog log;
        Duration retention;
    };
    struct SegmentName {
        TableId table;
        std::uint64_t first = 0;
    };
    std::uint64_t draw();
    void adopt(const ledger::Agreed& state, Epoch unrecorded_through);
    void drop_oldest(TableId table, ChangeLog& log);
    void drop_through(SegmentName last);
    void drop_log(TableId table);
    void drop_expired(WallTime now);
    void keep_within_limits();
    Segment* find(SegmentName name);
    void keep_in_memory(SegmentName name);
    void write_next(const port::Turn& turn);
    void remove_dropped(const port::Turn& turn);

    LogFiles* const files_;
    port::Works& works_;
    const port::Limits& limits_;
    Log& log_;
    const std::uint64_t run_id_;
    const std::uint64_t segment_bytes_;
    std::uint64_t draws_ = 0;
    std::map<TableId, Kept> logs_;
    std::uint64_t bytes_ = 0;
    std::deque<SegmentName> unwritten_;  ///< Closed segments without a file, oldest first. Some may have been dropped.
    std::deque<SegmentName> cached_;     ///< Segments with a file that are also in memory.
    std::vector<SegmentName> dropped_;   ///< Files that have yet to be removed.
    bool is_working_ = false;            ///< A file write or removal is in progress. Only one runs at a time.
    bool is_failing_ = false;
    bool is_sealed_ = false;
    Instant next_expiry_{0};
    Meter::Counter &size_, &evictions_;
};

}  // namespace ashlar::feed
