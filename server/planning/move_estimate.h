// Estimates how long a rebalancing will still take, from the rate at which each node has received its data so far.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>

#include "ashlar/types.h"

namespace ashlar::server {

class MoveEstimate {
public:
    /// Records the share of the ring, in thousandths, that a node has yet to receive.
    void observe(Instant now, NodeId node, std::uint32_t left_milli) {
        if (left_milli == 0) return void(nodes_.erase(node));
        Progress& progress = nodes_[node];
        // Restart the measurement if a new plan has given the node more to receive.
        if (left_milli > progress.left_milli) progress = {now, left_milli};
        progress.left_milli = left_milli;
    }
    /// Forgets all rates, because the rebalancing has ended, was paused or was replaced by another plan.
    void reset() { nodes_.clear(); }

    /// Returns the time that the slowest node needs, or 0 until every receiving node has made measurable progress.
    std::uint64_t seconds_left(Instant now) const {
        std::uint64_t longest = 0;
        for (const auto& [node, progress] : nodes_) {
            if (progress.left_milli == progress.first_milli) return 0;
            const auto elapsed_ms = static_cast<std::uint64_t>((now - progress.since).us / 1000);
            const std::uint64_t left_ms =
                elapsed_ms * progress.left_milli / (progress.first_milli - progress.left_milli);
            longest = std::max(longest, left_ms / 1000 + handover_seconds);
        }
        return longest;
    }

private:
    /// The time allowed after the copy for handing the partitions over to their new replicas.
    static constexpr std::uint64_t handover_seconds = 10;

    struct Progress {
        Instant since{0};
        std::uint32_t first_milli = 0;  ///< The value of left_milli at the time `since`.
        std::uint32_t left_milli = 0;
    };
    std::map<NodeId, Progress> nodes_;
};

}  // namespace ashlar::server
