// Notices when this node's wall clock jumps, by comparing it with the monotonic clock. A node without peers has no
// other way to tell the operator about a wrong clock. Event loop only.
#pragma once

#include <cstdlib>
#include <optional>
#include <string>

#include "ashlar/host.h"
#include "base/clock_skew.h"
#include "kit/text.h"

namespace ashlar::node {

class ClockWatch {
public:
    ClockWatch(Duration clock_skew, Log& log) : clock_skew_(clock_skew), log_(log) {}

    void observe(const Now& now) {
        if (last_) {
            const Duration jump = base::lead_of(now.wall, last_->wall + (now.steady - last_->steady));
            if (base::is_far_off(jump, clock_skew_)) report(jump, now.steady);
        }
        last_ = now;
    }
    /// Returns a warning for the node's status if the clock has jumped in the last ten minutes, or an empty string.
    std::string problem() const { return last_ && last_->steady < shown_until_ ? problem_ : std::string(); }

private:
    void report(Duration jump, Instant now) {
        problem_ =
            kit::text("this node's clock has jumped ", jump.us > 0 ? "forward" : "back", " by ",
                      std::abs(jump.us / 1'000'000), " s, more than limits.clock_skew (", clock_skew_.us / 1'000'000,
                      " s): check that the time is correct, because TTLs depend on it");
        shown_until_ = now + seconds(600);
        log_.write(LogLevel::warn, problem_);
    }

    Duration clock_skew_;
    Log& log_;
    std::optional<Now> last_;
    Instant shown_until_{0};
    std::string problem_;
};

}  // namespace ashlar::node
