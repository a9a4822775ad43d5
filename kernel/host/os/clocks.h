// The machine's monotonic clock and wall clock, in microseconds. Any thread.
#pragma once

#include <time.h>

#include <cstdint>

#include "ashlar/types.h"

namespace ashlar::host {

inline std::int64_t clock_us(clockid_t clock) {
    timespec time{};
    ::clock_gettime(clock, &time);
    return static_cast<std::int64_t>(time.tv_sec) * 1'000'000 + time.tv_nsec / 1000;
}

inline Instant steady_now() {
    return Instant{clock_us(CLOCK_MONOTONIC)};
}
inline WallTime wall_now() {
    return WallTime{clock_us(CLOCK_REALTIME)};
}

}  // namespace ashlar::host
