// A set of (table, partition) pairs within a partition group (partition_groups.h), stored as runs of partitions.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "wire/message.h"

namespace ashlar::repair {

class GroupCells {
public:
    GroupCells() = default;
    /// Replaces the set with ranges from a peer. Returns false if they are unsorted or exceed the group's `partitions`.
    bool assign(const std::vector<wire::GroupCells>& runs, std::size_t partitions) {
        for (std::size_t i = 0; i < runs.size(); ++i) {
            const wire::GroupCells& run = runs[i];
            if (run.last < run.first || run.last >= partitions) return false;
            if (i > 0 && !(runs[i - 1].table < run.table) &&
                !(runs[i - 1].table == run.table && runs[i - 1].last < run.first))
                return false;
        }
        runs_ = runs;
        return true;
    }
    /// Adds a partition. If partitions are added out of order, normalise() must be called before any lookup.
    void add(TableId table, std::uint32_t partition) {
        if (!runs_.empty() && runs_.back().table == table && runs_.back().last + 1 == partition)
            ++runs_.back().last;
        else
            runs_.push_back(wire::GroupCells{table, partition, partition});
    }
    void add(const GroupCells& other) { runs_.insert(runs_.end(), other.runs_.begin(), other.runs_.end()); }
    void normalise() {
        std::ranges::sort(runs_, [](const wire::GroupCells& one, const wire::GroupCells& other) {
            return one.table != other.table ? one.table < other.table : one.first < other.first;
        });
        std::vector<wire::GroupCells> out;
        for (const wire::GroupCells& run : runs_) {
            if (!out.empty() && out.back().table == run.table && run.first <= out.back().last + 1)
                out.back().last = std::max(out.back().last, run.last);
            else
                out.push_back(run);
        }
        runs_ = std::move(out);
    }
    bool contains(TableId table, std::uint32_t partition) const {
        const auto after =
            std::ranges::upper_bound(runs_, std::pair{table, partition}, {}, [](const wire::GroupCells& run) {
                return std::pair{run.table, run.first};
            });
        if (after == runs_.begin()) return false;
        const wire::GroupCells& run = *std::prev(after);
        return run.table == table && partition <= run.last;
    }
    bool empty() const { return runs_.empty(); }
    const std::vector<wire::GroupCells>& runs() const { return runs_; }

private:
    std::vector<wire::GroupCells> runs_;  ///< After normalise(), the runs are sorted and none is adjacent to another.
};

}  // namespace ashlar::repair
