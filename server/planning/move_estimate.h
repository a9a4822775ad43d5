// Estimates how long a rebalancing will still take, from the rate at which each node has recently received its data.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "ashlar/types.h"

namespace ashlar::server {

class MoveEstimate {
public:
    /// The time allowed after the copy for handing the partitions over to their new replicas.
    static constexpr std::uint64_t handover_seconds = 10;

    /// Records the share of the ring, in thousandths, that a node has yet to receive.
    void observe(Instant now, NodeId node, std::uint32_t left_milli) {
        if (left_milli == 0) return void(nodes_.erase(node));
        Progress& progress = nodes_[node];
        // Restart the measurement if a new plan has given the node more to receive.
        if (left_milli > progress.left_milli) progress = {{now, left_milli}, {now, left_milli}};
        progress.left_milli = left_milli;
        // Measure only the recent rate. Small tables count as much as large ones, so an overall average would mislead.
        if (now >= progress.next.at + seconds(5) && progress.next.left_milli - left_milli > left_milli / 100)
            progress.from = std::exchange(progress.next, {now, left_milli});
    }
    /// Forgets all rates, because the rebalancing has ended, cannot proceed or was replaced by another plan.
    void reset() { nodes_.clear(); }

    /// Returns the time that the slowest node needs, or 0 until every receiving node has made measurable progress.
    std::uint64_t seconds_left(Instant now) const {
        std::uint64_t longest = 0;
        for (const auto& [node, progress] : nodes_) {
            if (progress.left_milli == progress.from.left_milli) return 0;
            const auto elapsed_ms = static_cast<std::uint64_t>((now - progress.from.at).us / 1000);
            const std::uint64_t left_ms =
                elapsed_ms * progress.left_milli / (progress.from.left_milli - progress.left_milli);
            longest = std::max(longest, left_ms / 1000 + handover_seconds);
        }
        return longest;
    }
    /// Returns the largest share of the ring, in thousandths, that a node has yet to receive.
    std::uint32_t most_left_milli() const {
        std::uint32_t most = 0;
        for (const auto& [node, progress] : nodes_) most = std::max(most, progress.left_milli);
        return most;
    }

private:
    struct Reading {
        Instant at{0};
        std::uint32_t left_milli = 0;
    };
    struct Progress {
        Reading from;  ///< The rate is measured from this reading.
        Reading next;  ///< A later reading, which replaces `from` once there has been enough progress since.
        std::uint32_t left_milli = 0;
    };
    std::map<NodeId, Progress> nodes_;
};

}  // namespace ashlar::server
