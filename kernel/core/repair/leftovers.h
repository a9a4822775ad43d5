// Drops the data that this node still holds for partitions of which it is no longer a replica.
//
// After a rebalancing, the former replicas still have their copies, which are useless and prevent the partition's
// tombstones from being purged. After each ring change and each start, one pass therefore checks every range that
// belongs to other nodes, one range at a time. Nothing is dropped while this node holds hints, because their entries
// lie in those same ranges. A node that was force-removed drops nothing, because it may hold the last copy of some
// keys. Event loop only.
#pragma once

#include <utility>
#include <vector>

#include "ashlar/host.h"
#include "ledger/ledger.h"
#include "port/works.h"
#include "repair/foreign_ranges.h"
#include "repair/hash_tree/forest.h"
#include "tables/catalogue.h"
#include "tables/missed_writes.h"

namespace ashlar::repair {

class Leftovers {
public:
    Leftovers(StorageEngine& engine, HashTrees& forest, port::Works& works, tables::Catalogue& catalogue,
              const tables::MissedWrites& missed, Log& log)
        : engine_(engine), forest_(forest), works_(works), catalogue_(catalogue), missed_(missed), log_(log) {}

    void pump(const port::Turn& turn, const ledger::State& state);
    Instant due() const { return working_ || (foreign_.empty() && epoch_ == ring_epoch()) ? port::never : look_at_; }

private:
    using Run = ForeignRange;
    Epoch ring_epoch() const { return catalogue_.ring()->epoch; }
    std::vector<Run> foreign(const ledger::State& state) const;
    bool holds_hints() const { return !missed_.all_delivered() || !missed_.missed().empty(); }
    void drop(const Run& run);
    void log_dropped();

    StorageEngine& engine_;
    HashTrees& forest_;
    port::Works& works_;
    tables::Catalogue& catalogue_;
    const tables::MissedWrites& missed_;
    Log& log_;
    Epoch epoch_;               ///< The epoch for which foreign_ was computed.
    std::vector<Run> foreign_;  ///< The ranges that have yet to be checked. The last is next.
    std::size_t dropped_ = 0;   ///< The ranges dropped since the last log line.
    bool working_ = false;
    Instant look_at_{0};
};

}  // namespace ashlar::repair
