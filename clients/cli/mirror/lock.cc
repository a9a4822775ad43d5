#include "mirror/lock.h"

#include <algorithm>

#include "kit/hash.h"
#include "kit/table_settings.h"

namespace ashlar::cli::mirror {
namespace {

constexpr std::int64_t standby_poll_ms = 500;
constexpr int release_attempts = 4;

/// Whether other mirrors have completed a snapshot of every key in this token range since the last failover.
bool has_ended_fork(const Share& share, const std::vector<Record>& records) {
    double covered = 0;
    for (const Record& one : records) {
        if (!one.share.overlaps(share) || is_superseded(one, records)) continue;
        if (one.progress.is_forked) return false;
        covered += static_cast<double>(share.count) / one.share.count;
    }
    return covered > 1 - 1e-9;
}

/// Chooses the clock for the times in the mirror's record. This is normally the target's clock. If that clock is far
/// ahead, the source's is used, because a recovery point in the future would understate the lag.
Side clock_of_records(const Link& link) {
    return link.skew_us() > clock_tolerance_us ? Side::source : Side::target;
}

std::optional<Time> point_of_chain(std::optional<Time> synced, const Progress& progress) {
    if (!synced || progress.is_upstream_unknown) return std::nullopt;
    return *synced - std::chrono::microseconds(progress.upstream_lag_us);
}

}  // namespace

Lock::Lock(Link& link, Record own) : link_(link), wanted_(own), own_(std::move(own)) {}

/// Reads the target's mirror records, except the outdated ones from before its last promotion. If this mirror's own
/// record is outdated, its causal context is remembered, so that the record can be overwritten.
Result<std::vector<Record>> Lock::read_link() {
    auto records = read_records(link_);
    if (!records) return records;
    // Read the table's state after the records, so that a promotion that has removed the records is always noticed.
    if (auto fresh = link_.refresh(Side::target); !fresh) return fresh.failure();
    const TableState& target = link_.state(Side::target);
    if (auto same = check_same_link(*records, wanted_, target); !same) return same.failure();
    const auto stored = std::ranges::find(*records, wanted_.key(), &Record::key);
    const bool is_gone = stored == records->end() && (was_lost_ || (has_seen_records_ && records->empty()));
    if (is_gone && !target.is_target)
        return needs_operator("the record of this mirror was removed from table " +
                              std::string(kit::mirror_records_table) + " at the target");
    has_seen_records_ = has_seen_records_ || !records->empty();
    if (stored != records->end() && std::pair(stored->generation, stored->sequence) < acknowledged_ &&
        stored->generation != 0)
        has_gone_back_ = true;
    own_.context = stored != records->end() ? stored->context : "";
    std::erase_if(*records, [&target](const Record& one) { return one.is_void(target); });
    return records;
}

Result<Done> Lock::acquire(const Admit& admit) {
    is_held_ = false;
    while (!link_.host.is_interrupted()) {
        auto records = read_link();
        if (!records) return records.failure();
        Record next = inherit(*records);
        load_synced(next);
        if (auto admitted = admit(next); !admitted) return admitted;
        const auto stored = std::ranges::find(*records, wanted_.key(), &Record::key);
        const bool is_claimed = stored != records->end() && stored->holder == wanted_.holder;
        const auto rival = std::ranges::find_if(*records, [this](const Record& one) {
            return !one.holder.empty() && one.holder != wanted_.holder && one.share.overlaps(wanted_.share);
        });
        Result<Done> done = Done{};
        if (rival == records->end() && is_claimed) return adopt(*stored, *records);
        if (rival == records->end()) {
            done = store_persistently(next);
        } else if (is_claimed) {
            // Two processes have locked overlapping token ranges at the same time. Both release their locks and wait
            // for a random time.
            stored->holder.clear();
            done = store_persistently(*stored);
            link_.host.pause(static_cast<std::int64_t>(kit::hash64(link_.host.new_request_id()) % standby_poll_ms));
        } else {
            done = outwait(*rival);
        }
        if (!done) return done;
    }
    return failed("interrupted");
}

Record Lock::inherit(const std::vector<Record>& records) const {
    const Share& share = wanted_.share;
    const auto stored = std::ranges::find(records, wanted_.key(), &Record::key);
    Record out = wanted_;
    out.context = own_.context;
    const Record* latest = nullptr;
    bool was_complete = false, has_expiries = false;
    for (const Record& one : records) {
        out.generation = std::max(out.generation, one.generation);
        out.is_forced = out.is_forced || one.is_forced;
        if (one.fork) out.fork = one.fork;
        has_expiries = has_expiries || one.progress.has_expiries;
        if (!one.share.overlaps(share)) continue;
        was_complete = was_complete || one.progress.synced_us != 0;
        const bool is_news = stored == records.end() || one.generation >= stored->generation;
        if (!one.stop.reason.empty() && is_news && !is_superseded(one, records)) out.stop = one.stop;
        const auto age_of = [](const Record& record) {
            return std::pair(record.generation, record.progress.synced_us);
        };
        if (one.share.contains(share) && (latest == nullptr || age_of(one) > age_of(*latest))) latest = &one;
    }
    ++out.generation;
    const TableState& target = link_.state(Side::target);
    if (latest != nullptr) out.progress = latest->progress;
    if (latest == nullptr) out.progress.lost_nodes = target.lost_nodes;
    if (latest == nullptr || latest->generation == 0) {
        out.progress.started_us = target.clock_us;
        out.progress.may_replace = out.is_forced && !was_complete;
        out.progress.upstream_term = wanted_.progress.upstream_term;
        out.progress.is_upstream_unknown = out.progress.upstream_term.has_value();
    }
    out.progress.has_expiries = has_expiries;
    if (latest == nullptr) out.progress.is_forked = out.fork && !has_ended_fork(share, records);
    // Progress::recoveries counts the source's recoveries from a lost majority that have been audited. If this token
    // range combines several earlier ranges, take their lowest count, so that no recovery goes unaudited.
    for (const Record& one : records)
        if (latest == nullptr && one.share.overlaps(share) && one.progress.recoveries && !is_superseded(one, records))
            out.progress.recoveries = std::min(out.progress.recoveries.value_or(INT32_MAX), *one.progress.recoveries);
    if (!out.progress.recoveries) out.progress.recoveries = link_.state(Side::source).recoveries;
    return out;
}

Result<Done> Lock::adopt(const Record& stored, const std::vector<Record>& records) {
    own_ = stored;
    is_held_ = true;
    was_lost_ = false;
    acknowledged_ = {};
    has_unsaved_writes_ = is_rewound_ = false;
    load_synced(own_);
    if (std::exchange(has_gone_back_, false)) doubt_target();
    may_protect_ = std::ranges::none_of(records, [&records](const Record& one) {
        return one.generation == 0 && !one.holder.empty() && !is_superseded(one, records);
    });
    return save();
}

Result<Done> Lock::outwait(Record rival) {
    link_.status.holder = rival.holder;
    link_.status.phase = Status::Phase::waiting;
    load_synced(rival);
    const Time now = link_.host.now();
    auto& [context, since] = seen_[rival.key()];
    has_live_rival_ = !context.empty() && context != rival.context;
    if (std::exchange(context, rival.context) != rival.context) since = now;
    const std::int64_t left_ms = rival.lease_ms - microseconds_between(since, now) / 1000;
    if (left_ms > 0) {
        link_.host.pause(std::min(left_ms, standby_poll_ms));
        return Done{};
    }
    rival.holder.clear();
    return store_persistently(rival);
}

Result<Done> Lock::renew() {
    // A renewal is also due after any failure at the target. The target may have lost data in the meantime, and the
    // renewal's compare-and-set would reveal that.
    const bool is_due = !is_held_ || failures_seen_ != link_.target_failures() ||
                        link_.host.now() >= renewed_ + std::chrono::milliseconds(own_.lease_ms / 5);
    return is_due ? save() : Done{};
}

Result<Done> Lock::keep_alive() {
    // If the mirror has a problem, a failover may follow, so store a new recovery point at once. When the tables are
    // later mirrored back, every write after the stored recovery point has to be treated as not mirrored.
    const bool is_urgent = has_news_ || (covers_new_writes_ && !link_.status.problem().empty());
    const std::chrono::milliseconds interval(own_.lease_ms / (covers_new_writes_ ? 20 : 5));
    if (!is_held_ || (!is_urgent && link_.host.now() < renewed_ + interval)) return Done{};
    const auto done = store_own(wanted_.holder);
    return done || may_pass(done.failure()) ? Result<Done>(Done{}) : at_side(Side::target, done.failure());
}

Result<Done> Lock::save() {
    return link_.persist(Side::target, [this] { return store_own(wanted_.holder); });
}

Result<Done> Lock::release() {
    if (!is_held_) return Done{};
    auto done = store_own("");
    for (int attempt = 1; !done && may_pass(done.failure()) && attempt < release_attempts; ++attempt) {
        if (link_.host.is_interrupted() && attempt > 1) break;
        link_.host.pause(std::int64_t{50} << attempt);
        done = store_own("");
    }
    is_held_ = false;
    return done || was_lost_ ? Result<Done>(Done{}) : at_side(Side::target, done.failure());
}

Result<Done> Lock::store_own(const std::string& holder) {
    own_.holder = holder;
    while (is_held_) {
        if (has_unsaved_writes_ && link_.target_failures() != failures_seen_) rewind();
        const Time began = link_.host.now();
        if (synced_) {
            own_.progress.synced_us = std::max<std::int64_t>(link_.clock_at(clock_of_records(link_), *synced_), 1);
            own_.progress.lag_us = microseconds_between(*synced_, began);
        }
        ++own_.sequence;
        const auto is_stored = store(own_, may_protect_ && !holder.empty() && !link_.state(Side::target).is_target);
        if (!is_stored) return is_stored.failure();
        if (*is_stored) {
            checkpoint_ = {own_.progress, synced_, cursor_};
            has_unsaved_writes_ = false;
            renewed_ = began;
            has_news_ = covers_new_writes_ = false;
            failures_seen_ = link_.target_failures();
            acknowledged_ = {own_.generation, own_.sequence};
            return Done{};
        }
        // The compare-and-set failed. The lock is still ours if an earlier attempt succeeded but its response was lost.
        const auto entries = link_.records.read();
        const auto records = entries ? parse_records(*entries) : entries.failure();
        if (!records) return records.failure();
        const auto stored = std::ranges::find(*records, own_.key(), &Record::key);
        is_held_ = stored != records->end() && stored->holder == wanted_.holder &&
                   stored->generation == own_.generation &&
                   std::pair(stored->generation, stored->sequence) >= acknowledged_;
        if (is_held_) own_.context = stored->context;
    }
    was_lost_ = true;
    return failed("another process has taken over the mirror");
}

Result<bool> Lock::store(Record& record, bool protects) {
    const auto context = link_.records.store(record.key(), record.text(), record.context, wanted_.term, protects);
    if (!context) return context.failure();
    if (*context) record.context = **context;
    return context->has_value();
}

Result<Done> Lock::store_persistently(Record& record) {
    return without_value(link_.persist(Side::target, [&] { return store(record); }));
}

void Lock::restart_at(const std::optional<std::string>& position) {
    checkpoint_.cursor = cursor_ = position;
    checkpoint_.progress.position = own_.progress.position;
}

void Lock::advance(const std::string& position) {
    own_.progress.position = cursor_ = position;
    has_news_ = std::exchange(saves_next_page_, false) || has_news_;
}

void Lock::rewind() {
    Progress& progress = own_.progress;
    const Progress& saved = checkpoint_.progress;
    cursor_ = checkpoint_.cursor;
    synced_ = checkpoint_.synced;
    progress.position = saved.position;
    progress.synced_us = saved.synced_us;
    progress.source_synced_us = saved.source_synced_us;
    progress.is_incomplete = progress.is_incomplete || saved.is_incomplete;
    progress.awaits_recovery_point = progress.awaits_recovery_point || saved.awaits_recovery_point;
    progress.is_repairing = progress.is_repairing || saved.is_repairing;
    progress.upstream_lag_us = saved.upstream_lag_us;
    progress.is_upstream_unknown = progress.is_upstream_unknown || saved.is_upstream_unknown;
    progress.closed_term = saved.closed_term;
    is_rewound_ = saves_next_page_ = true;
    show_synced(progress, progress.is_incomplete);
    link_.status.is_level = false;
    link_.publish();
}

Fence Lock::fence() const {
    if (!link_.state(Side::target).is_target) return {wanted_.term, {}};
    return {wanted_.term, link_.clock_at(Side::target, renewed_) + own_.lease_ms * 1000};
}

std::optional<Time> Lock::recovery_point() const {
    return point_of_chain(synced_, own_.progress);
}

void Lock::set_synced(Time time, std::optional<Time> limit) {
    Progress& progress = own_.progress;
    covers_new_writes_ = std::exchange(has_uncovered_writes_, false) || covers_new_writes_;
    has_news_ = has_news_ || !synced_ || progress.is_incomplete || progress.is_upstream_unknown != !limit;
    synced_ = progress.is_incomplete ? time : std::max(synced_.value_or(time), time);
    progress.is_incomplete = false;
    progress.is_upstream_unknown = !limit;
    progress.upstream_lag_us = limit && *limit < *synced_ ? microseconds_between(*limit, *synced_) : 0;
    show_synced(progress, false);
}

void Lock::doubt_upstream() {
    has_news_ = own_.progress.is_upstream_unknown = true;
    show_synced(own_.progress, true);
    link_.publish();
}

void Lock::doubt_target() {
    has_news_ = has_news_ || !own_.progress.is_incomplete;
    own_.progress.is_incomplete = own_.progress.needs_copy = true;
    link_.status.synced.reset();
    link_.publish();
}

void Lock::load_synced(const Record& record) {
    const Progress& progress = record.progress;
    const TableState& target = link_.state(Side::target);
    const Time now = link_.host.now();
    const std::int64_t lag_us =
        std::max(link_.latest_clock_at(clock_of_records(link_), now) - progress.synced_us, progress.lag_us);
    synced_ = progress.synced_us == 0 ? std::nullopt : std::optional(now - std::chrono::microseconds(lag_us));
    const bool is_doubted = progress.is_incomplete || has_gone_back_ || progress.lost_nodes < target.lost_nodes;
    show_synced(progress, is_doubted);
    link_.status.is_level = false;
    link_.publish();
}

void Lock::show_synced(const Progress& progress, bool is_doubted) {
    link_.status.synced = is_doubted ? std::nullopt : point_of_chain(synced_, progress);
    link_.status.is_source_closed = progress.closed_term.has_value();
    link_.status.upstream_lag_us =
        progress.is_upstream_unknown ? std::nullopt : std::optional(progress.upstream_lag_us);
}

}  // namespace ashlar::cli::mirror
