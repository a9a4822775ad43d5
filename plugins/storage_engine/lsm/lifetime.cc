#include "lifetime.h"

#include <algorithm>
#include <limits>

#include "kit/entry_access.h"

namespace ashlar::lsm {
namespace {

constexpr WallTime end_of_time{std::numeric_limits<std::int64_t>::max()};
constexpr std::size_t samples_max = 512;

Lifetime lifetime(bool is_over, WallTime end) {
    return {is_over ? Lifetime::Kind::tombstone : Lifetime::Kind::expiring, end};
}

}  // namespace

Result<Bytes> final_form(const Joiner& joiner, TableId table, View entry) {
    return joiner.settle(table, entry, Keep{end_of_time, end_of_time});
}

Lifetime limited_lifetime(const Joiner& joiner, TableId table, View entry, WallTime now) {
    if (const kit::EntrySummary summary = kit::summary_of(entry, now); summary.is_well_formed)
        return lifetime(summary.values == 0, summary.end);
    const auto today = joiner.settle(table, entry, Keep{now, end_of_time});
    return lifetime(today && today->empty(), WallTime{0});
}

double Endings::share_before(WallTime time) const {
    if (!any_before(time)) return 0;
    return static_cast<double>(std::ranges::lower_bound(times, time) - times.begin() - 1) / steps;
}

void encode_endings(kit::Writer& out, const Endings& endings) {
    out.varint(endings.entries);
    if (endings.entries == 0) return;
    out.varint(endings.bytes);
    std::uint64_t earlier = 0;
    for (const WallTime time : endings.times) {
        out.varint(static_cast<std::uint64_t>(time.us) - earlier);
        earlier = static_cast<std::uint64_t>(time.us);
    }
}

Endings decode_endings(kit::Reader& in) {
    Endings out;
    out.entries = in.varint();
    if (out.entries == 0) return out;
    out.bytes = in.varint();
    out.times.resize(Endings::steps + 1);
    std::uint64_t sum = 0;
    for (WallTime& time : out.times) time.us = static_cast<std::int64_t>(sum += in.varint());
    if (!std::ranges::is_sorted(out.times)) in.spoil();
    return out;
}

void EndingsSampler::add(WallTime end, std::uint64_t bytes) {
    if (entries_++ == 0) {
        earliest_ = latest_ = end;
        stride_ = std::max<std::uint64_t>(bytes / 4, 1);
    }
    earliest_ = std::min(earliest_, end);
    latest_ = std::max(latest_, end);
    bytes_ += bytes;
    while (samples_.size() * stride_ < bytes_) {
        samples_.push_back(end);
        if (samples_.size() < samples_max) continue;
        for (std::size_t i = 0; i < samples_max / 2; ++i) samples_[i] = samples_[2 * i];
        samples_.resize(samples_max / 2);
        stride_ *= 2;
    }
}

Endings EndingsSampler::result(double compression) const {
    if (entries_ == 0) return {};
    Endings out{entries_, static_cast<std::uint64_t>(static_cast<double>(bytes_) * compression), {}};
    std::vector<WallTime> sorted = samples_;
    std::ranges::sort(sorted);
    out.times.reserve(Endings::steps + 1);
    out.times.push_back(earliest_);
    for (std::size_t step = 1; step < Endings::steps; ++step)
        out.times.push_back(sorted[(sorted.size() * step - 1) / Endings::steps]);
    out.times.push_back(latest_);
    return out;
}

}  // namespace ashlar::lsm
