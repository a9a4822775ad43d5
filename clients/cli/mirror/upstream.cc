#include "mirror/upstream.h"

namespace ashlar::cli::mirror {
namespace {

/// How often to check whether other mirrors write to the source. The longer pause applies if the source seems to be an
/// ordinary table. Such a table is still checked, because version 0.11.0 did not mark its targets.
constexpr std::chrono::seconds chain_look_pause(1), origin_look_pause(30);

}  // namespace

Result<Done> Upstream::start() {
    Result<std::vector<Entry>> entries = std::vector<Entry>();
    const auto done = link_.persist(Side::source, [&]() -> Result<Done> {
        entries = link_.feed.source_records();
        return entries || !may_pass(entries.failure()) ? Result<Done>(Done{}) : entries.failure();
    });
    return done ? apply_records(entries) : done;
}

Result<Done> Upstream::look_if_due() {
    return is_due_ ? apply_records(link_.feed.source_records()) : Done{};
}

Result<Done> Upstream::apply_records(const Result<std::vector<Entry>>& entries) {
    const std::int64_t connections = link_.source.connections();
    // Read the table's state after the records, so that a promotion that has removed the records is always noticed.
    if (auto fresh = link_.refresh(Side::source); !fresh) return fresh;
    state_ = link_.state(Side::source);
    connections_ = connections;
    seen_ = link_.host.now();
    is_due_ = false;

    Record& own = lock_.record();
    auto records = entries ? parse_records(*entries) : entries.failure();
    if (records)
        std::erase_if(*records, [&](const Record& one) { return one.target != own.source || one.is_void(state_); });
    const bool was_chained = own.progress.upstream_term == state_.term;
    if (!records && (state_.is_target || was_chained)) {
        point_ = may_pass(records.failure()) ? lock_.recovery_point() : std::nullopt;
    } else if (records && !records->empty()) {
        // If a mirror into the source has only just been found, our recovery point does not include that mirror's lag,
        // so mark it as unknown.
        if (!was_chained) lock_.doubt_upstream();
        own.progress.upstream_term = state_.term;
        point_ = point_in(std::move(*records));
    } else {
        // No mirror records were found for the source. If it is still a mirror target and had records before, they have
        // been lost and its recovery point is unknown. Otherwise no mirror writes to the source.
        point_ = state_.is_target && was_chained ? std::nullopt : std::optional(Time::max());
    }
    next_look_ = seen_ + (is_origin() && !state_.is_target ? origin_look_pause : chain_look_pause);
    return Done{};
}

std::optional<Time> Upstream::point_in(std::vector<Record> records) {
    // A mirror that has died stops updating its record, so add the time since each record last changed to its lag.
    const auto earlier = std::exchange(first_seen_, {});
    for (Record& record : records) {
        const auto known = earlier.find(record.context);
        const Time since = first_seen_[record.context] = known != earlier.end() ? known->second : seen_;
        record.progress.lag_us += microseconds_between(since, seen_);
    }
    TableState source = state_;
    source.clock_us = link_.latest_clock_at(Side::source, seen_);
    const auto lag_us = lag_us_of(records, source);
    return lag_us ? std::optional(seen_ - std::chrono::microseconds(*lag_us)) : std::nullopt;
}

bool Upstream::is_current() const {
    const TableState& now = link_.state(Side::source);
    if (now.term != state_.term || now.is_target != state_.is_target) return false;
    return is_origin() || (now.lost_nodes == state_.lost_nodes && now.recoveries == state_.recoveries &&
                           link_.source.connections() == connections_);
}

void Upstream::set_synced(Time time) {
    Progress& progress = lock_.record().progress;
    const bool was_origin = !progress.upstream_term && !progress.is_upstream_unknown && progress.upstream_lag_us == 0;
    const bool applies = is_current() && (time >= seen_ || (is_origin() && was_origin));
    if (applies && is_origin()) progress.upstream_term.reset();
    // A source that was demoted but has no mirror yet does not receive the writes of the promoted table. Our target
    // does not receive them either, so keep its recovery point from advancing.
    const bool is_closed = is_current() && is_origin() && state_.is_target;
    const bool stays_closed = is_closed && progress.closed_term == state_.term && lock_.recovery_point();
    progress.closed_term = stays_closed || (is_closed && time >= seen_) ? std::optional(state_.term) : std::nullopt;
    lock_.set_synced(time, applies && !stays_closed ? point_ : lock_.recovery_point());
    is_due_ = !is_current() || (applies && link_.host.now() >= next_look_);
}

}  // namespace ashlar::cli::mirror
