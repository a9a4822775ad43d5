#include "server/console/client_times.h"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace ashlar::server {
namespace {

constexpr double steps = 8;  ///< A count n is encoded as round(steps * log2(1 + n)).
constexpr Duration normal = seconds(10);

}  // namespace

std::string pack_times(const LatencyCounts& counts, Duration time) {
    std::string out;
    for (const std::uint64_t count : counts) {
        const double each = static_cast<double>(count) * static_cast<double>(normal.us) /
                            static_cast<double>(std::max<std::int64_t>(time.us, 1));
        const long code = std::lround(steps * std::log2(1 + each));
        out.push_back(static_cast<char>(std::clamp(code, count == 0 ? 0L : 1L, 255L)));
    }
    out.erase(out.find_last_not_of('\0') + 1);
    return out;
}

LatencyCounts unpack_times(View packed) {
    LatencyCounts out{};
    if (packed.size() > out.size()) return out;
    for (std::size_t i = 0; i < packed.size(); ++i)
        out[i] = static_cast<std::uint64_t>(std::llround(std::exp2(static_cast<unsigned char>(packed[i]) / steps) - 1));
    return out;
}

std::uint64_t count_of(const LatencyCounts& counts) {
    return std::accumulate(counts.begin(), counts.end(), std::uint64_t{0});
}

std::int64_t slowest_hundredth_us(const LatencyCounts& counts) {
    const std::uint64_t all = count_of(counts);
    std::uint64_t left = all * 99 / 100;
    for (std::size_t i = 0; i < host::latency_bounds_us.size(); ++i) {
        if (counts[i] > left) {
            const std::int64_t begin = i == 0 ? 0 : host::latency_bounds_us[i - 1];
            const std::int64_t width = host::latency_bounds_us[i] - begin;
            return begin + width * static_cast<std::int64_t>(left) / static_cast<std::int64_t>(counts[i]);
        }
        left -= counts[i];
    }
    return all == 0 ? 0 : host::latency_bounds_us.back();
}

}  // namespace ashlar::server
