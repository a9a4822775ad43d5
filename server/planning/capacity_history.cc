#include "server/planning/capacity_history.h"

#include <algorithm>
#include <iterator>

namespace ashlar::server {
namespace {

constexpr Duration samples_kept = seconds(3600), minutes_kept = seconds(48 * 3600);
constexpr Duration minute = seconds(60);

/// A running sum of samples, for a moving average.
struct Sum {
    CapacitySample of;
    std::uint64_t count = 0;
    std::uint64_t partial = 0;  ///< The number of samples to which some node did not contribute.

    void add(const CapacitySample& one) {
        of.load_milli += one.load_milli;
        of.requests += one.requests;
        of.data_bytes += one.data_bytes;
        of.disk_bytes += one.disk_bytes;
        partial += one.is_whole ? 0 : 1;
        ++count;
    }
    void remove(const CapacitySample& one) {
        of.load_milli -= one.load_milli;
        of.requests -= one.requests;
        of.data_bytes -= one.data_bytes;
        of.disk_bytes -= one.disk_bytes;
        partial -= one.is_whole ? 0 : 1;
        --count;
    }
    CapacitySample average(Instant at) const {
        const std::uint64_t by = std::max<std::uint64_t>(count, 1);
        return {at, of.load_milli / by, of.requests / by, of.data_bytes / by, of.disk_bytes / by, partial == 0};
    }
};

}  // namespace

void CapacityHistory::add(const CapacitySample& sample, std::uint32_t have, bool moves) {
    if (have != have_ || moves != moves_) {
        if (have > have_ && have_ != 0 && !samples_.empty())
            before_ = Before{averages(samples_.back().at, minute).back(), have_};
        if (have < have_) before_.reset();
        have_ = have;
        moves_ = moves;
        since_ = sample.at;
        samples_.clear();
        minutes_.clear();
    }
    samples_.push_back(sample);
    while (sample.at - samples_.front().at > samples_kept) samples_.pop_front();
    if (sample.at - (minutes_.empty() ? since_ : minutes_.back().at) >= minute) add_minute();
}

void CapacityHistory::add_minute() {
    minutes_.push_back(averages(samples_.back().at, minute).back());
    while (minutes_.back().at - minutes_.front().at > minutes_kept) minutes_.pop_front();
}

/// Returns, for each sample since `from`, the average of the window that ends with that sample.
std::vector<CapacitySample> CapacityHistory::averages(Instant from, Duration window) const {
    std::vector<CapacitySample> out;
    Sum sum;
    auto oldest = samples_.begin();
    for (const CapacitySample& sample : samples_) {
        sum.add(sample);
        for (; sample.at - oldest->at >= window && &*oldest != &sample; ++oldest) sum.remove(*oldest);
        if (from <= sample.at) out.push_back(sum.average(sample.at));
    }
    return out;
}

std::vector<CapacitySample> CapacityHistory::last(Duration span, Duration window) const {
    if (samples_.empty() || samples_.back().at - since_ < span) return {};
    const Instant from{samples_.back().at.us - span.us};
    if (span <= samples_kept) return averages(from, window);
    std::vector<CapacitySample> out;
    std::ranges::copy_if(minutes_, std::back_inserter(out),
                         [from](const CapacitySample& one) { return from <= one.at; });
    return out;
}

std::vector<CapacitySample> CapacityHistory::all(Duration window) const {
    std::vector<CapacitySample> out;
    std::ranges::copy_if(minutes_, std::back_inserter(out),
                         [this](const CapacitySample& one) { return one.at < samples_.front().at; });
    std::ranges::copy(averages(since_, window), std::back_inserter(out));
    return out;
}

}  // namespace ashlar::server
