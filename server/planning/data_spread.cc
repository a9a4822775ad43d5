#include "server/planning/data_spread.h"

#include <algorithm>
#include <array>
#include <bit>
#include <numeric>

namespace ashlar::server {
namespace {

/// Less data than this is treated as evenly spread.
constexpr std::uint64_t bytes_least = 16 * 1024 * 1024;
constexpr unsigned sections = 16;

/// Whether some sixteenth of the ring holds over 25% more or less data than the mean.
bool is_uneven(const Ring& ring, const std::vector<std::uint64_t>& sizes) {
    std::array<std::uint64_t, sections> held{};
    std::uint64_t all = 0;
    for (std::size_t i = 0; i < sizes.size(); ++i) {
        const TokenRange tokens = ring.range_of(i);
        all += sizes[i];
        const auto first = static_cast<std::size_t>(tokens.first >> 60),
                   last = static_cast<std::size_t>(tokens.last >> 60);
        for (std::size_t at = first; at <= last; ++at) held[at] += sizes[i] / (last - first + 1);
    }
    const std::uint64_t mean = all / sections;
    return std::ranges::any_of(held, [mean](std::uint64_t one) { return one * 4 > mean * 5 || one * 4 < mean * 3; });
}

}  // namespace

DataSpread::DataSpread(const Ring& ring, const std::vector<std::uint64_t>& sizes) {
    const std::uint64_t all = std::accumulate(sizes.begin(), sizes.end(), std::uint64_t{0});
    if (all >= bytes_least && sizes.size() == ring.claims.size()) fill(ring, sizes, all);
}

DataSpread DataSpread::exactly(const Ring& ring, const std::vector<std::uint64_t>& sizes) {
    DataSpread out;
    const std::uint64_t all = std::accumulate(sizes.begin(), sizes.end(), std::uint64_t{0});
    if (all != 0 && sizes.size() == ring.claims.size()) out.fill(ring, sizes, all);
    return out;
}

void DataSpread::fill(const Ring& ring, const std::vector<std::uint64_t>& sizes, std::uint64_t all) {
    // Scale the sizes to 32 bits so that the products do not overflow.
    const int cut = std::max(static_cast<int>(std::bit_width(all)) - 32, 0);
    const std::uint64_t factor = whole / ((all >> cut) + 1);
    std::uint64_t sum = 0;
    for (std::size_t i = 0; i < sizes.size(); ++i) {
        firsts_.push_back(ring.claims[i].first);
        before_.push_back(sum);
        sum += (sizes[i] >> cut) * factor;
    }
    before_.push_back(sum);
}

DataSpread DataSpread::roughly(const Ring& ring, const std::vector<std::uint64_t>& sizes) {
    return sizes.size() == ring.claims.size() && is_uneven(ring, sizes) ? DataSpread(ring, sizes) : DataSpread();
}

std::uint64_t DataSpread::end_of(Token token) const {
    if (firsts_.empty()) return (token >> 20) + 1;
    const auto after = std::ranges::upper_bound(firsts_, token);
    const auto at = static_cast<std::size_t>(after - firsts_.begin()) - 1;
    const Token last = after == firsts_.end() ? ~Token{0} : *after - 1;
    // Interpolate linearly within the partition, with a precision of 16 bits.
    const int cut = std::max(static_cast<int>(std::bit_width(last - firsts_[at])) - 16, 0);
    const std::uint64_t part = ((token - firsts_[at]) >> cut) + 1, parts = ((last - firsts_[at]) >> cut) + 1;
    return before_[at] + (before_[at + 1] - before_[at]) * part / parts;
}

}  // namespace ashlar::server
