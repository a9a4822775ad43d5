// How long requests took, small enough for gossip: one byte for each latency bucket, round(8 log2(1 + n)) of the
// requests in ten seconds. That is within 5 %, and buckets of several nodes can be added, as percentiles cannot. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "ashlar/types.h"
#include "host/metrics/latency_buckets.h"

namespace ashlar::host {

using LatencyCounts = std::array<std::uint64_t, latency_buckets>;

/// `counts`: within `time`. Empty: there were none.
std::string pack_times(const LatencyCounts& counts, Duration time);
/// In ten seconds. What is odd or too long counts as none.
LatencyCounts unpack_times(View packed);

std::uint64_t count_of(const LatencyCounts& counts);
/// 99 of 100 took at most so long. Within a bucket times count as evenly spread.
std::int64_t slowest_hundredth_us(const LatencyCounts& counts);

}  // namespace ashlar::host
