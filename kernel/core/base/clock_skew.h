// How far two wall clocks are apart, or what they stamped; and the one place that says when that is too far, for which
// everybody passes limits.clock_skew. Pure.
#pragma once

#include <cstdint>
#include <limits>

#include "ashlar/types.h"

namespace ashlar::base {

/// By how much `a` is ahead of `b`. Saturates: either may be another node's claim.
constexpr Duration lead_of(WallTime a, WallTime b) {
    std::int64_t out = 0;
    if (!__builtin_sub_overflow(a.us, b.us, &out)) return Duration{out};
    return Duration{a > b ? std::numeric_limits<std::int64_t>::max() : std::numeric_limits<std::int64_t>::min()};
}

constexpr bool is_far_off(Duration lead, Duration most) {
    return lead > most || lead < Duration{-most.us};
}

}  // namespace ashlar::base
