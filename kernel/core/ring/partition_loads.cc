#include "ring/partition_loads.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace ashlar::ring {
namespace {

constexpr Duration half_life = seconds(60);
constexpr Duration looks = seconds(2);
/// A partition is hot if it gets at least 1/hot_part of a node's requests, and at least hot_least per second.
constexpr std::uint64_t hot_part = 4;
constexpr std::uint64_t hot_least = 20;
/// Above this many requests per second, the hot key search samples only some of the requests.
constexpr std::uint64_t looked_at = 100;
constexpr std::uint64_t stride_max = 64;

/// Returns the shift that maps a token to its partition, or 0 unless the partitions are equal and a power of two.
unsigned shift_of(const std::vector<wire::PartitionLoad>& loads) {
    if (loads.size() < 2 || !std::has_single_bit(loads.size())) return 0;
    const auto shift = static_cast<unsigned>(64 - std::countr_zero(loads.size()));
    for (std::size_t i = 0; i < loads.size(); ++i)
        if (loads[i].first != Token{i} << shift) return 0;
    return shift;
}

}  // namespace

std::vector<CommonPart> common_parts(const std::vector<Token>& from, const std::vector<Token>& to) {
    std::vector<CommonPart> out;
    std::size_t first = 0;  ///< The index in `out` of the first piece of from[i].
    for (std::size_t i = 0, k = 0; i < from.size() && k < to.size();) {
        out.push_back({i, k, 1});
        const bool to_ends = k + 1 < to.size() && (i + 1 == from.size() || to[k + 1] <= from[i + 1]);
        const bool from_ends = i + 1 < from.size() && (k + 1 == to.size() || from[i + 1] <= to[k + 1]);
        const bool ends = !to_ends && !from_ends;
        if (from_ends || ends) {
            for (std::size_t at = first; at < out.size(); ++at)
                out[at].parts = static_cast<std::uint32_t>(out.size() - first);
            first = out.size();
        }
        if (ends) break;
        i += from_ends ? 1 : 0;
        k += to_ends ? 1 : 0;
    }
    return out;
}

std::vector<wire::PartitionLoad> PartitionLoads::no_loads() const {
    if (ring_ == nullptr) return std::vector<wire::PartitionLoad>(1);
    std::vector<wire::PartitionLoad> out;
    out.reserve(ring_->claims.size());
    for (const Claim& claim : ring_->claims) out.push_back({claim.first, 0, 0, 0});
    return out;
}

void PartitionLoads::allocate() {
    loads_ = no_loads();
    shift_ = shift_of(loads_);
}

void PartitionLoads::follow(std::shared_ptr<const Ring> ring) {
    if (ring->claims.empty()) return;
    ring_ = std::move(ring);
    if (loads_.empty() || std::ranges::equal(ring_->claims, loads_, {}, &Claim::first, &wire::PartitionLoad::first))
        return;
    std::vector<Token> before, now;
    for (const wire::PartitionLoad& load : loads_) before.push_back(load.first);
    for (const Claim& claim : ring_->claims) now.push_back(claim.first);
    std::vector<wire::PartitionLoad> next = no_loads();
    for (const CommonPart& part : common_parts(before, now)) {
        const wire::PartitionLoad& from = loads_[part.from];
        next[part.to].reads += from.reads / part.parts;
        next[part.to].writes += from.writes / part.parts;
        next[part.to].written_bytes += from.written_bytes / part.parts;
    }
    loads_ = std::move(next);
    shift_ = shift_of(loads_);
    watched_ = nothing;
}

std::size_t PartitionLoads::search(Token token) const {
    // This branch-free search takes a quarter fewer instructions than std::upper_bound.
    std::size_t at = 0;
    for (std::size_t left = loads_.size(); left > 1;) {
        const std::size_t half = left / 2;
        at += loads_[at + half].first <= token ? half : 0;
        left -= half;
    }
    return at;
}

bool PartitionLoads::pump(Instant now) {
    if (now < look_at_) return false;
    if (look_at_.us == 0) since_ = now;
    look_at_ = now + looks;
    if (now - since_ >= half_life) {
        before_ = Duration{counted(now).us / 2};
        since_ = now;
        halve();
    }
    look_for_hot_key(now);
    return true;
}

void PartitionLoads::halve() {
    for (wire::PartitionLoad& load : loads_) {
        load.reads /= 2;
        load.writes /= 2;
        load.written_bytes /= 2;
    }
}

void PartitionLoads::look_for_hot_key(Instant now) {
    std::uint64_t all = 0, most = 0;
    std::size_t hottest = 0;
    for (std::size_t at = 0; at < loads_.size(); ++at) {
        const std::uint64_t requests = std::uint64_t{loads_[at].reads} + loads_[at].writes;
        all += requests;
        if (requests <= most) continue;
        most = requests;
        hottest = at;
    }
    const auto time = static_cast<std::uint64_t>(std::max<std::int64_t>(counted(now).us / seconds(1).us, 1));
    const std::uint64_t each_second = most / time;
    if (most * hot_part < all || each_second < hot_least) {
        watched_ = nothing;
        hot_key_ = {};
        return;
    }
    if (watched_ == hottest && !search_.ended()) return;
    if (watched_ == hottest) {
        hot_key_ = search_.found().value_or(wire::HotKey{});
        if (hot_key_.table.value != 0) hot_key_.load_milli = static_cast<std::uint32_t>(most * 1000 / all);
    }
    watched_ = hottest;
    search_.begin(static_cast<std::uint32_t>(std::clamp<std::uint64_t>(each_second / looked_at, 1, stride_max)));
}

}  // namespace ashlar::ring
