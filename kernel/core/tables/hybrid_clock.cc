#include "tables/hybrid_clock.h"

#include <algorithm>
#include <limits>

#include "base/clock_skew.h"
#include "kit/text.h"

namespace ashlar::tables {
namespace {

constexpr std::int64_t stamp_max = std::numeric_limits<std::int64_t>::max();

/// The next stamp; the last one has none. `stamp` may be anything a clock shows.
WallTime behind(WallTime stamp) {
    return WallTime{stamp.us == stamp_max ? stamp_max : stamp.us + 1};
}

bool beyond(WallTime stamp, WallTime wall, Duration most) {
    return stamp.us > 0 && stamp > wall && base::is_far_off(base::lead_of(stamp, wall), most);
}

}  // namespace

WallTime latest_of(const Reading& reading) {
    WallTime latest{0};
    for (const Version& version : reading.versions) latest = std::max(latest, version.wall);
    return latest;
}

WallTime HybridClock::next(WallTime wall, WallTime after) {
    last_ = std::max(behind(last_), wall);
    // `after` may lie beyond the bound. Then only this write gets a later stamp, not all that follow.
    return std::max(last_, behind(after));
}

void HybridClock::observe(const Reading& reading, WallTime wall) {
    for (const Version& version : reading.versions) {
        if (!beyond(version.wall, wall, skew_most_)) {
            last_ = std::max(last_, version.wall);
        } else if (farthest_ < version.wall) {
            farthest_ = version.wall;
            maker_ = version.dot.actor.node;
        }
    }
}

void HybridClock::observe_stamp(WallTime stamp, WallTime wall) {
    if (!beyond(stamp, wall, skew_most_)) last_ = std::max(last_, stamp);
}

Result<void> HybridClock::admit(WallTime stamp, WallTime wall) {
    if (beyond(stamp, wall, clock_error_max))
        return fail(Code::invalid_request,
                    "the context has a timestamp more than 100 years ahead of this node's clock; write without a "
                    "context, or with overwrite");
    observe_stamp(stamp, wall);
    return {};
}

bool HybridClock::knows_stamps_ahead(WallTime wall) const {
    return std::max(farthest_, fell_from_) > wall;
}

void HybridClock::fall_back(WallTime wall) {
    if (!beyond(last_, wall, skew_most_)) return;
    fell_from_ = std::max(fell_from_, last_);
    last_ = wall;
}

void HybridClock::pump(const port::Turn& turn) {
    if (!beyond(farthest_, turn.now.wall, skew_most_)) return problem_.clear();
    const bool known = !problem_.empty();
    problem_ =
        kit::text("a timestamp from node ", kit::hex16(maker_.value), " is ",
                  (farthest_.us - turn.now.wall.us) / 1'000'000, " s ahead of this node's clock, over the limit of ",
                  skew_most_.us / 1'000'000, " s (limits.clock_skew): one of the two clocks is wrong");
    if (!known) log_.write(LogLevel::error, problem_);
}

}  // namespace ashlar::tables
