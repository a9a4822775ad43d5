#include "server/planning/capacity_history.h"

#include <algorithm>
#include <iterator>

namespace ashlar::server {
namespace {

constexpr Duration samples_kept = seconds(3600), minutes_kept = seconds(48 * 3600);
constexpr Duration minute = seconds(60), day = seconds(24 * 3600);
/// A disk or a processor is saturated above the first utilisation, and a disk's reads do not queue below the second.
constexpr std::uint64_t saturated_milli = 850, unqueued_milli = 300;
/// The cost of a request varies by itself, so only a rise above this percentage is attributed to a ring change.
constexpr std::uint64_t dearer_percent = 115;
/// Traffic up to this percentage of an earlier rate counts as the same.
constexpr std::uint64_t same_traffic_percent = 110;

using Figure = std::uint64_t CapacitySample::*;
/// The figures that follow the traffic. Rebalancing adds to the first group.
constexpr Figure work_figures[] = {&CapacitySample::load_milli, &CapacitySample::hot_load_milli,
                                   &CapacitySample::disk_reads, &CapacitySample::disk_load_milli,
                                   &CapacitySample::slowed_milli};
constexpr Figure request_figures[] = {&CapacitySample::requests, &CapacitySample::hot_requests};

void for_traffic_figures(auto visit) {
    for (const Figure figure : work_figures) visit(figure);
    for (const Figure figure : request_figures) visit(figure);
}

/// A running sum of samples, for a moving average.
struct Sum {
    CapacitySample of;
    std::uint64_t count = 0;
    std::uint64_t partial = 0;  ///< The number of samples to which some node did not contribute.

    void add(const CapacitySample& one) {
        for (const auto figure : CapacitySample::figures) of.*figure += one.*figure;
        partial += one.is_whole ? 0 : 1;
        ++count;
    }
    void remove(const CapacitySample& one) {
        for (const auto figure : CapacitySample::figures) of.*figure -= one.*figure;
        partial -= one.is_whole ? 0 : 1;
        --count;
    }
    CapacitySample average(Instant at) const {
        CapacitySample out{.at = at, .is_whole = partial == 0};
        for (const auto figure : CapacitySample::figures) out.*figure = of.*figure / count;
        return out;
    }
};

}  // namespace

std::uint64_t work_milli(const CapacitySample& load) {
    return std::max({load.load_milli, load.disk_load_milli, load.slowed_milli});
}

void CapacityHistory::add(const CapacitySample& sample, std::uint32_t have, bool moves) {
    if (have != have_ || moves != moves_) restart(sample, have, moves);
    samples_.push_back(sample);
    while (sample.at - samples_.front().at > samples_kept) samples_.pop_front();
    if (sample.at - (minutes_.empty() ? since_ : std::max(since_, minutes_.back().at)) < minute) return;
    minutes_.push_back(last(Duration{0}, minute).back());
    while (sample.at - minutes_.front().at > minutes_kept) minutes_.pop_front();
    if (harmful_ && sample.at - harmful_->sample.at > minutes_kept) harmful_.reset();
    while (!resizes_.empty() && sample.at - resizes_.front().at > day) resizes_.pop_front();
    learn_about_disks(minutes_.back());
}

void CapacityHistory::restart(const CapacitySample& sample, std::uint32_t have, bool moves) {
    if (!samples_.empty()) {
        const CapacitySample latest = last(Duration{0}, minute).back();
        if (have > have_ && has_removal_hurt(latest)) harmful_ = before_;
        if (have != have_) {
            before_ = Before{latest, have_};
            // An average would understate data that has only just been written.
            before_->sample.data_bytes = std::max(latest.data_bytes, samples_.back().data_bytes);
            before_->sample.space_milli = std::max(latest.space_milli, samples_.back().space_milli);
            resizes_.push_back({sample.at, have_, have});
        }
        if (moves_) discount_rebalancing();
        if (!moves_) at_rest_ = latest;
    }
    have_ = have;
    moves_ = moves;
    since_ = sample.at;
}

/// Limits the work that was measured during a rebalancing to what it was before, so that the cost of adding nodes does
/// not call for yet more nodes.
void CapacityHistory::discount_rebalancing() {
    for (std::deque<CapacitySample>* all : {&samples_, &minutes_})
        for (auto one = std::ranges::lower_bound(*all, since_, {}, &CapacitySample::at); one != all->end(); ++one)
            for (const Figure figure : work_figures) (*one).*figure = std::min((*one).*figure, at_rest_.*figure);
}

void CapacityHistory::learn_about_disks(const CapacitySample& load) {
    if (load.at - limit_.at > minutes_kept) limit_ = {};
    while (!proven_.empty() && load.at - proven_.front().at > minutes_kept) proven_.pop_front();
    // Rebalancing takes a part of the disks, and a node that is missing would distort the rate per node.
    if (moves_ || !load.is_whole) return;
    const ReadRate rate{load.at, load.disk_reads / std::max(have_, 1u)};
    if (load.median_disk_milli > saturated_milli) {
        // Reads also seem slow if their threads wait for a processor.
        if (load.load_milli > saturated_milli * have_) return;
        limit_ = rate;
        std::erase_if(proven_, [&rate](const ReadRate& one) { return one.reads >= rate.reads; });
    } else if (load.median_disk_milli < unqueued_milli) {
        if (rate.reads > limit_.reads) limit_ = {};
        while (!proven_.empty() && proven_.back().reads <= rate.reads) proven_.pop_back();
        proven_.push_back(rate);
    }
}

bool CapacityHistory::covers_a_day() const {
    return !minutes_.empty() && minutes_.back().at - minutes_.front().at >= day;
}

bool CapacityHistory::is_dearer(const CapacitySample& now, std::uint64_t percent) const {
    if (!before_) return false;
    const std::uint64_t cost_then = work_milli(before_->sample) * std::max<std::uint64_t>(now.requests, 1);
    const std::uint64_t cost_now = work_milli(now) * std::max<std::uint64_t>(before_->sample.requests, 1);
    return cost_now * 100 > cost_then * std::max(percent, dearer_percent);
}

bool CapacityHistory::has_removal_hurt(const CapacitySample& now) const {
    return before_ && before_->have > have_ && now.requests * 100 <= before_->sample.requests * same_traffic_percent &&
           work_milli(now) > work_milli(before_->sample) && is_dearer(now, dearer_percent);
}

std::vector<CapacitySample> CapacityHistory::last(Duration span, Duration window) const {
    std::vector<CapacitySample> out;
    if (samples_.empty()) return out;
    const Instant end = samples_.back().at, from = std::max(since_, Instant{end.us - span.us});
    const Instant exact_from = std::max(from, window >= minute ? end : samples_.front().at);
    std::copy(std::ranges::lower_bound(minutes_, from, {}, &CapacitySample::at),
              std::ranges::lower_bound(minutes_, exact_from, {}, &CapacitySample::at), std::back_inserter(out));
    Sum sum;
    const Instant summed_from = std::max(since_, Instant{exact_from.us - window.us});
    auto oldest = std::ranges::lower_bound(samples_, summed_from, {}, &CapacitySample::at);
    for (auto sample = oldest; sample != samples_.end(); ++sample) {
        sum.add(*sample);
        for (; sample->at - oldest->at >= window && oldest != sample; ++oldest) sum.remove(*oldest);
        if (exact_from <= sample->at) out.push_back(sum.average(sample->at));
    }
    return out;
}

CapacitySample CapacityHistory::with_average_traffic(CapacitySample now, Duration span) const {
    if (samples_.empty()) return now;
    const auto in_ms = [](Duration time) { return static_cast<std::uint64_t>(time.us / 1000); };
    Instant until = samples_.back().at;
    span = std::clamp(span, pause, minutes_kept);
    const Instant from{until.us - span.us};
    CapacitySample sum;
    // Each sample stands for the time since the one before it.
    const auto add_backwards = [&](const std::deque<CapacitySample>& all, Duration usual) {
        for (auto one = all.rbegin(); one != all.rend() && from < until; ++one) {
            const auto earlier = std::next(one);
            const Instant began = std::max(from, earlier == all.rend() ? Instant{one->at.us - usual.us} : earlier->at);
            if (until <= began) continue;
            const std::uint64_t weight = in_ms(until - began);
            for_traffic_figures([&](Figure figure) { sum.*figure += (*one).*figure * weight; });
            until = began;
        }
    };
    add_backwards(samples_, pause);
    add_backwards(minutes_, minute);
    for_traffic_figures([&](Figure figure) { now.*figure = sum.*figure / in_ms(span); });
    return now;
}

}  // namespace ashlar::server
