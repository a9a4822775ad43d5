// Finds the groups of keys that grow too large on a ring of one, where no comparison hashes them (large_tokens.h).
//
// As often as replicas would be compared, it hashes those partitions of tables with groups that the trees do not know:
// those with a stale bucket. So a node that is idle, or has no such table, reads nothing. One partition at
// a time, spread over half an interval. Loop only. What cannot be read is tried again in the next interval.
#pragma once

#include <deque>
#include <utility>

#include "repair/session/round_state.h"

namespace ashlar::repair {

class GroupWatch {
public:
    explicit GroupWatch(RoundTools& tools) : tools_(tools) {}

    /// Call it about once a second, and when it is due.
    void pump(const port::Turn& turn, Duration interval, const port::DayWindow& window);
    Instant due() const { return stale_.empty() || is_hashing_ ? port::never : hash_at_; }

private:
    bool is_stale(TableId table, const TokenRange& tokens, WallTime now) const;
    void find_stale(WallTime now);

    RoundTools& tools_;
    std::deque<std::pair<TableId, TokenRange>> stale_;
    Instant look_at_{0};
    Instant hash_at_{0};
    Duration pause_{0};  ///< between two partitions
    bool is_hashing_ = false;
    bool has_hashed_ = false;  ///< since the ring last had several members
};

}  // namespace ashlar::repair
