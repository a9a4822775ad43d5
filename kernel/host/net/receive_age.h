// Asks the operating system how long ago data last arrived on a TCP socket.
#pragma once

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <time.h>

#include <algorithm>

#include "ashlar/types.h"

namespace ashlar::host {

/// Returns a lower bound on the age of the newest data, or 0 if it is not known. Linux counts in ticks of 1 to 10 ms,
/// and data that has just arrived can appear one tick old, so a tick is subtracted.
inline Duration receive_age(int socket) {
    tcp_info info;
    info.tcpi_last_data_recv = 0;
    socklen_t size = sizeof info;
    if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0 || info.tcpi_last_data_recv == 0) return {};
    timespec tick{};
    ::clock_getres(CLOCK_MONOTONIC_COARSE, &tick);
    const std::int64_t tick_ms = (tick.tv_nsec + 999'999) / 1'000'000;
    return milliseconds(std::max<std::int64_t>(std::int64_t{info.tcpi_last_data_recv} - tick_ms, 0));
}

}  // namespace ashlar::host
