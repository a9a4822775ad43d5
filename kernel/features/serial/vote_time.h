// Estimates how long the replicas usually take to vote. The estimate ignores a single delay, such as a pause of this
// node, however many votes it has held up. It affects only when a node takes the lead, and never safety.
#pragma once

#include <algorithm>
#include <array>

#include "ashlar/types.h"

namespace ashlar::serial {

class VoteTime {
public:
    /// Records a vote, unless it was already outstanding when the last one was recorded.
    void note(Instant asked, Instant now) {
        if (asked < noted_at_) return;
        noted_at_ = now;
        latest_ = {latest_[1], latest_[2], now - asked};
    }

    /// Returns the median of the last three recorded times.
    Duration usual() const {
        const auto [least, most] = std::minmax(latest_[0], latest_[1]);
        return std::clamp(latest_[2], least, most);
    }

private:
    std::array<Duration, 3> latest_{};
    Instant noted_at_{0};
};

}  // namespace ashlar::serial
