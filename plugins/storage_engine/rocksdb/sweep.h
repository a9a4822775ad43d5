// Sweeps purge tombstones and turn expired values into tombstones.
//
// A compaction filter cannot do this, because it sees only one merge operand of a key, and another operand may contain
// a value that the tombstone covers. So a sweep reads whole entries from a snapshot, and the engine then stores the
// changes of those keys that have not been written in the meantime.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "ashlar/storage_engine.h"
#include "retirements.h"
#include "table_usage.h"

namespace ashlar::rocks {

/// One pass over a table, which is read in slices.
struct Sweep {
    struct Change {
        Token token;
        Bytes key;
        Bytes entry;  ///< Empty if the key is to be purged.
    };

    /// Reads the next slice into `changes`, on a worker thread.
    Result<void> read(const Snapshot& snapshot, const Joiner& joiner, const PurgePermits& permits, WallTime now,
                      std::uint64_t budget_bytes);

    ScanRange remaining;
    std::vector<Change> changes;
    std::uint64_t read_bytes = 0, saved_bytes = 0;
    bool is_complete = false;
};

/// Decides when each table is swept. Event loop only.
class SweepSchedule {
public:
    explicit SweepSchedule(Duration interval) : interval_(interval) {}

    /// Returns a table that is due for a sweep, if any. That table is not due again until its next interval has passed.
    std::optional<TableId> pick_due(const Usage& usage, WallTime now);
    /// Records a finished sweep. If it saved less than 1% of the bytes that it read, the table's interval doubles.
    void record(const Sweep& sweep);

private:
    struct Table {
        WallTime swept_at;
        std::int64_t intervals = 1;
    };
    Duration interval_;
    std::map<TableId, Table> tables_;
};

}  // namespace ashlar::rocks
