// The buckets that all latency histograms share.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace ashlar::host {

/// The buckets' upper bounds in microseconds. A final bucket counts everything above the last bound.
inline constexpr std::array<std::int64_t, 16> latency_bounds_us{
    100,    250,     500,     1'000,   2'500,     5'000,     10'000,    25'000,
    50'000, 100'000, 250'000, 500'000, 1'000'000, 2'500'000, 5'000'000, 10'000'000};
inline constexpr std::size_t latency_buckets = latency_bounds_us.size() + 1;

constexpr std::size_t latency_bucket(std::int64_t took_us) {
    std::size_t bucket = 0;
    while (bucket < latency_bounds_us.size() && took_us > latency_bounds_us[bucket]) ++bucket;
    return bucket;
}

struct Latency {
    std::array<std::uint64_t, latency_buckets> buckets{};
    std::uint64_t sum_us = 0;
};

}  // namespace ashlar::host
