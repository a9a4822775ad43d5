// A latency histogram that is small enough for gossip. Each bucket is one byte, round(8 log2(1 + n)), where n is the
// number of requests in ten seconds. That is accurate to 5%, and unlike percentiles, the buckets of several nodes can
// be added. The functions are pure.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "ashlar/types.h"
#include "host/metrics/latency_buckets.h"

namespace ashlar::server {

using LatencyCounts = std::array<std::uint64_t, host::latency_buckets>;

/// Encodes `counts`, which were collected over `time`. The result is empty if there were no requests.
std::string pack_times(const LatencyCounts& counts, Duration time);
/// Decodes the counts per ten seconds. A text that is too long decodes as all zeros.
LatencyCounts unpack_times(View packed);

std::uint64_t count_of(const LatencyCounts& counts);
/// Returns the 99th percentile, interpolating linearly within its bucket.
std::int64_t slowest_hundredth_us(const LatencyCounts& counts);

}  // namespace ashlar::server
