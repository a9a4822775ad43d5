// Finds oversized key groups on a single-node cluster, where no anti-entropy scan would find them (large_tokens.h).
//
// Once per comparison interval, it hashes the partitions of grouped tables whose Merkle leaves are stale, so an idle
// node reads nothing. The partitions are hashed one at a time, spread over half an interval. A partition that cannot be
// read is tried again in the next interval. Event loop only.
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
    Duration pause_{0};  ///< The pause between two partitions.
    bool is_hashing_ = false;
    bool has_hashed_ = false;  ///< A partition has been hashed since the ring last had several members.
};

}  // namespace ashlar::repair
