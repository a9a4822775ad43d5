// Drops what this node still holds of partitions that it does not own any more.
//
// After a move the former owners are left with their copies. They are of no use, and while they are there no tombstone
// of the partition can be purged. So after each change of the ring, and after a start, one pass looks for entries in
// each run of partitions that others own, one run at a time. While hints wait here nothing is dropped, since their
// entries stand among the others. Loop only.
#pragma once

#include <utility>
#include <vector>

#include "ashlar/host.h"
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

    void pump(const port::Turn& turn);
    Instant due() const { return working_ || (foreign_.empty() && epoch_ == ring_epoch()) ? port::never : look_at_; }

private:
    using Run = ForeignRange;
    Epoch ring_epoch() const { return catalogue_.ring()->epoch; }
    std::vector<Run> foreign() const;
    bool holds_hints() const { return !missed_.all_delivered() || !missed_.missed().empty(); }
    void drop(const Run& run);
    void tell_dropped();

    StorageEngine& engine_;
    HashTrees& forest_;
    port::Works& works_;
    tables::Catalogue& catalogue_;
    const tables::MissedWrites& missed_;
    Log& log_;
    Epoch epoch_;               ///< of the ring that foreign_ is about
    std::vector<Run> foreign_;  ///< not looked at yet; the last is next
    std::size_t dropped_ = 0;   ///< ranges, since the log was told
    bool working_ = false;
    Instant look_at_{0};
};

}  // namespace ashlar::repair
