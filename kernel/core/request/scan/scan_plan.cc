#include "request/scan/scan_plan.h"

#include <algorithm>

namespace ashlar::request {
namespace {

/// The most segments read in parallel. This hides the round trips, and still leaves room for other requests.
constexpr std::uint64_t side_by_side = 16;
/// A page ends after examining this many entries, which takes about 10 ms on a worker thread.
constexpr std::uint64_t looks_max = 20'000;
/// Reading an empty segment costs as much as examining this many entries.
constexpr std::uint64_t looks_per_segment = 10;

/// Combines two results into the weaker guarantee: the fewest responses and the most hints.
port::Achieved worse(const port::Achieved& a, const port::Achieved& b) {
    port::Achieved out;
    out.answered = std::min(a.answered, b.answered);
    out.owners = std::min(a.owners, b.owners);
    out.synced = std::min(a.synced, b.synced);
    out.hints = std::max(a.hints, b.hints);
    out.needed = std::max(a.needed, b.needed);
    out.replicas = std::min(a.replicas, b.replicas);
    out.epoch = std::min(a.epoch, b.epoch);
    out.merged = a.merged || b.merged;
    return out;
}

}  // namespace

ScanPlan::Segment* ScanPlan::next_segment(ring::Placement& placement) {
    for (Segment& segment : segments_)
        if (!segment.request.given() && !segment.result) return &segment;
    if (!beyond_ || segments_.size() >= width()) return nullptr;
    const TokenRange run = placement.run(beyond_->token), wanted = filter.keys.tokens;
    const TokenRange tokens{std::max(run.first, wanted.first), std::min(run.last, wanted.last)};
    segments_.push_back(Segment{done_ + segments_.size(), tokens, *beyond_, {}, {}});
    beyond_ = page_behind(tokens, beyond_->table, beyond_->reverse);
    if (beyond_ && !wanted.holds(beyond_->token)) beyond_.reset();
    return &segments_.back();
}

/// Returns how many segments to read in parallel, assuming that the next ones yield as much as the previous ones.
std::size_t ScanPlan::width() const {
    if (done_ == 0) return 1;
    const std::uint64_t by_entries =
        (bounds_.entries - entries_.size()) * done_ / std::max<std::size_t>(entries_.size(), 1);
    const std::uint64_t by_bytes =
        (bounds_.bytes - entries_.bytes()) * done_ / std::max<std::uint64_t>(entries_.bytes(), 1);
    return std::clamp<std::uint64_t>(std::min(by_entries, by_bytes), 1, side_by_side);
}

ScanBounds ScanPlan::share() const {
    return ScanBounds{bounds_.entries - static_cast<std::uint32_t>(entries_.size()),
                      std::max<std::uint64_t>((bounds_.bytes - entries_.bytes()) / width(), 1)};
}

std::uint32_t ScanPlan::entries_to_read(std::uint32_t ceiling) const {
    const std::uint64_t wanted = bounds_.entries - entries_.size();
    const std::uint64_t each = std::max<std::uint64_t>(looked_, 1) / std::max<std::size_t>(entries_.size(), 1);
    return static_cast<std::uint32_t>(std::min<std::uint64_t>(ceiling, wanted * std::max<std::uint64_t>(each, 1)));
}

void ScanPlan::add_finished_segments() {
    while (!full() && !failure_ && !segments_.empty() && segments_.front().result) {
        Segment& first = segments_.front();
        Result<ScannedRange> result = std::move(*first.result);
        first.result.reset();
        if (!result) {
            failure_ = result.error();
            return;
        }
        add(std::move(*result));
        // If a limit ended the segment's read early, the rest of that segment is read before the following ones.
        if (next_ && first.tokens.holds(next_->token)) {
            first.from = *next_;
            continue;
        }
        segments_.pop_front();
        ++done_;
    }
}

void ScanPlan::add(ScannedRange result) {
    achieved_ = moved_ ? worse(achieved_, result.achieved) : result.achieved;
    moved_ = true;
    looked_ += result.looked;
    next_ = std::move(result.next);
    if (next_ && !filter.keys.tokens.holds(next_->token)) next_.reset();
    // The first result always fits, because it was read within the page's limits, so it is moved without copying.
    if (entries_.empty()) {
        entries_ = std::move(result.entries);
        return;
    }
    for (std::size_t i = 0; i < result.entries.size(); ++i) {
        // Segments read in parallel may bring more than the page can take.
        if (full()) {
            const std::size_t last = entries_.size() - 1;
            next_ = Page{table, reverse, entries_.token(last), Bytes(entries_.key(last))};
            return;
        }
        entries_.add(result.entries, i);
    }
}

bool ScanPlan::ended(Instant now) const {
    if (full() || failure_ || !next_) return true;
    return moved_ && (until <= now || looked_ + done_ * looks_per_segment >= looks_max);
}

}  // namespace ashlar::request
