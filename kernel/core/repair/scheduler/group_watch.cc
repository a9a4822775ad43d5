#include "repair/scheduler/group_watch.h"

#include <algorithm>

namespace ashlar::repair {

bool GroupWatch::is_stale(TableId table, const TokenRange& tokens, WallTime now) const {
    const tables::ServedTable* served = tools_.catalogue.find(table);
    return served != nullptr && served->separator && !tools_.forest.tree(table).knows(tokens, Keep{now, WallTime{0}});
}

void GroupWatch::find_stale(WallTime now) {
    const Ring& ring = *tools_.catalogue.ring();
    for (const port::Table& table : tools_.catalogue.tables()) {
        if (!is_stale(table.id, whole_circle, now)) continue;
        for (std::size_t partition = 0; partition < ring.claims.size(); ++partition)
            if (const TokenRange tokens = ring.range_of(partition); is_stale(table.id, tokens, now))
                stale_.emplace_back(table.id, tokens);
    }
}

void GroupWatch::pump(const port::Turn& turn, Duration interval, const port::DayWindow& window) {
    if (tools_.catalogue.ring()->members.size() != 1) {
        stale_.clear();
        // A single node purges tombstones without updating its Merkle trees, so rebuild them when the cluster grows.
        if (std::exchange(has_hashed_, false)) tools_.forest.mark_range(TableId{}, whole_circle);
        return;
    }
    if (is_hashing_) return;
    if (stale_.empty() && look_at_ <= turn.now.steady) {
        look_at_ = turn.now.steady + interval;
        if (window.covers(turn.now.wall)) find_stale(turn.now.wall);
        pause_ = Duration{interval.us / 2 / static_cast<std::int64_t>(std::max<std::size_t>(stale_.size(), 1))};
        hash_at_ = turn.now.steady;
    }
    if (turn.now.steady < hash_at_) return;
    // Skip the partitions that are no longer stale, because one scan may have covered several of them.
    while (!stale_.empty() && !is_stale(stale_.front().first, stale_.front().second, turn.now.wall)) stale_.pop_front();
    if (stale_.empty()) return;
    const auto [table, tokens] = stale_.front();
    stale_.pop_front();
    hash_at_ = turn.now.steady + pause_;
    is_hashing_ = has_hashed_ = true;
    tools_.sums.ask(turn, HashRequest{table, Keep{turn.now.wall, WallTime{0}}, false, {tokens}},
                    [this](const port::Turn&, const Result<HashReport>&) { is_hashing_ = false; });
}

}  // namespace ashlar::repair
