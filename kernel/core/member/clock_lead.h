// Estimates how far another node's clock is ahead of this one's, from the clock readings in its messages.
//
// A reading gets older on its way, so the lead computed from it is never larger than the true one, and the fastest
// message comes closest. The estimate is the largest lead of the last one to two `window`s. Loop only.
#pragma once

#include <algorithm>
#include <limits>

#include "ashlar/types.h"

namespace ashlar::member {

class ClockLead {
public:
    /// `lead`: the clock reading in the message, less this node's clock on arrival.
    void hear(Duration lead, Instant now, Duration window) {
        if (now - since_ >= window) {
            earlier_ = lately_;
            lately_ = nothing;
            since_ = now;
        }
        lately_ = std::max(lately_, lead);
    }
    /// 0 before the first reading.
    Duration value() const {
        const Duration most = std::max(lately_, earlier_);
        return most == nothing ? Duration{0} : most;
    }

private:
    static constexpr Duration nothing{std::numeric_limits<std::int64_t>::min()};
    Duration lately_ = nothing;
    Duration earlier_ = nothing;
    Instant since_{0};
};

}  // namespace ashlar::member
