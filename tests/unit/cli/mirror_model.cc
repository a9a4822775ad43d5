#include "mirror_model.h"

#include "mirror/promotion.h"
#include "mirror_model_ports.h"

namespace ashlar::cli::mirror::model {
namespace {

constexpr std::int64_t second_us = 1'000'000, hour_us = 3600 * second_us;
constexpr std::int64_t model_keys = 30, model_lease_ms = 2000;

std::optional<std::string> value_in(const Cluster& cluster, const std::string& key) {
    const auto found = cluster.cells.find(key);
    return found == cluster.cells.end() ? std::nullopt : found->second.value;
}

}  // namespace

World::World(std::uint64_t seed, Bug bug)
    : random_(seed),
      bug_(bug),
      kind_(seed % 2 == 0 ? client::TableKind::serial : client::TableKind::latest_wins),
      has_sound_target_(seed % 3 == 0),
      is_chained_(seed % 5 == 0),
      has_sound_source_(seed % 7 < 2) {
    source_.state.is_target = is_chained_;
    may_promote_ = chance(4);
}

void World::violate(const std::string& what) {
    if (violation_.empty()) violation_ = what;
}

std::optional<Record> World::stored_record() const {
    return record_ ? std::optional(parse_records({*record_})->front()) : std::nullopt;
}

void World::write_at_source(const std::string& key, std::optional<std::string> value, std::int64_t expires_us) {
    value ? static_cast<void>(removed_.erase(key)) : static_cast<void>(removed_.insert(key));
    const Cell& cell =
        source_.cells[key] = {std::move(value), now_us_ + (fork_ ? source_.skew_us : 0), expires_us, ++versions_};
    history_[key].push_back(cell);
    log_.emplace_back(key, now_us_);
    last_copies_.erase(key);
}

void World::tick(Process& process) {
    now_us_ += 1 + below(40'000);
    for (Cluster* cluster : {&source_, &target_})
        if (cluster->was_skew_seen && now_us_ > cluster->skewed_until_us) cluster->skew_us = 0;
    if (!has_faults_) return;
    if (chance(5)) {
        const std::string key = kit::text("k", below(model_keys));
        const bool removes = chance(5);
        // A new write would hide the loss of a key, so skip nine in ten writes to keys that the source has lost.
        if (!last_copies_.contains(key) || chance(10)) {
            const Cell cell{removes ? std::nullopt : std::optional(std::to_string(++versions_)), now_us_,
                            !removes && chance(3) ? now_us_ + hour_us : 0};
            if (is_chained_)
                upstream_writes_.emplace_back(key, cell);
            else
                write_at_source(key, cell.value, cell.expires_us);
        }
    }
    if (is_chained_) run_upstream();
    if (chance(40)) start_fault(process);
}

void World::run_upstream() {
    if (chance(1000)) {
        // The operator promotes the source. Upstream writes that have not reached it yet are lost.
        ++events["promoted source"];
        is_chained_ = source_.state.is_target = false;
        source_.state.is_promoted = true;
        ++source_.state.term;
        deliveries_.clear();
        return;
    }
    if (chance(150)) {
        ++events["dead upstream mirror"];
        upstream_down_until_us_ = now_us_ + below(10 * second_us);
        if (chance(3)) upstream_record_.reset();
    }
    if (now_us_ < upstream_down_until_us_ || !chance(10)) return;
    for (const auto& [key, cell] : std::exchange(upstream_writes_, {}))
        write_at_source(key, cell.value, cell.expires_us);
    deliveries_.push_back(++now_us_);
    Record record;
    record.table = "t";
    record.target = "source";
    record.generation = 1;
    record.progress.synced_us = now_us_;
    record.progress.is_incomplete = chance(20);
    Entry& entry = upstream_record_.emplace();
    entry.key = record.key();
    entry.values.emplace_back().value = record.text();
    entry.context = std::to_string(++versions_);
}

void World::start_fault(Process& process) {
    const std::int64_t until_us = now_us_ + below(5 * second_us);
    Cluster& either = chance(2) ? source_ : target_;
    switch (below(13)) {
        case 0:
        case 1:
            either.down_until_us = until_us;
            break;
        case 2:
            cut_off_until_us_ = until_us;
            break;
        case 3:
            ++log_generation_;
            break;
        case 4:
            purge_tombstones(source_);
            break;
        case 5:
            // While --accept-loss runs, the mirror can notice a further loss only if the source reports a recovery from
            // a lost majority, so inject only that kind of loss.
            if (!has_sound_source_) lose_source_data(!accepting_.empty() || chance(2));
            break;
        case 6:
            if (target_.state.is_target && !has_sound_target_) lose_target_data(running_ == 1 && chance(3));
            break;
        case 7:
            // Set only one cluster's clock wrong at a time, because the mirror cannot detect two equally wrong clocks.
            if (source_.skew_us != 0 || target_.skew_us != 0 || !target_.state.is_target || has_sound_target_) break;
            ++events["wrong clock"];
            either.skew_us = 2 * hour_us;
            either.skewed_until_us = until_us;
            either.was_skew_seen = false;
            break;
        case 8:
        case 9:
            // Pause this mirror process while a standby takes over. Only the expiry of its lease keeps the paused
            // process from writing later, so skip this fault if the lease was lost or the target's clock may go back.
            if (running_ > 1 || process.accepts || !record_ || target_.skew_us != 0 ||
                now_us_ < target_.skewed_until_us + 10 * second_us)
                break;
            ++events["takeover"];
            (void)run_process(Task::follow);
            break;
        case 10:
            if (!may_promote_ || !target_.state.is_target || !chance(3)) break;
            ++events["promotion"];
            target_.state.is_promoted = true;
            target_.state.is_target = false;
            ++target_.state.term;
            break;
        case 11:
            if (record_ && running_ == 1) revert_target();
            break;
        default:
            process.calls_left = 0;
            process.is_killed = true;
    }
}

void World::purge_tombstones(Cluster& cluster) {
    events["purged tombstone"] += static_cast<int>(std::erase_if(cluster.cells, [&](const auto& one) {
        return !one.second.value && one.second.written_us < now_us_ + cluster.skew_us - 61 * second_us &&
               one.second.written_us < now_us_ - 61 * second_us;
    }));
}

void World::touch_at_source(const std::string& key) {
    const auto found = source_.cells.find(key);
    if (found == source_.cells.end() || found->second.expires_us <= now_us_ + source_.skew_us) return;
    found->second.expires_us = std::max(found->second.expires_us, now_us_ + hour_us);
    log_.emplace_back(key, now_us_);
}

void World::pause_mirror() {
    for (int i = 0; i < 10; ++i) {
        now_us_ += below(20 * second_us);
        const std::string key = kit::text("k", below(model_keys));
        const auto value = chance(2) ? std::nullopt : std::optional(std::to_string(++versions_));
        if (!last_copies_.contains(key)) write_at_source(key, value, value && chance(2) ? now_us_ + hour_us : 0);
    }
    purge_tombstones(source_);
    ++log_generation_;
}

void World::check_repair(const Cluster& cluster, const std::string& key, const Cell& cell) {
    const auto old = value_in(cluster, key);
    if (old && old != cell.value && !saved_.contains({key, *old}))
        violate(kit::text("the value ", *old, " of ", key, " at the ", &cluster == &source_ ? "source" : "target",
                          " was destroyed without a saved copy"));
    if (&cluster != &source_ || !cell.value || !removed_.contains(key)) return;
    if (is_return_chosen_) return static_cast<void>(++events["chosen return"]);
    if (cluster.cells.contains(key) || !like_lost_.contains(key)) violate("the removed key " + key + " has returned");
}

void World::reconcile() {
    const auto record = stored_record();
    if (!record) return;
    std::vector<Step> plan;
    const auto run = [this](const std::function<Result<Done>(Link&)>& work) {
        Process process(*this);
        if (!is_planning_ && has_faults_ && chance(2)) process.calls_left = 3 + below(4);
        process.accepts = true;  // Keeps a standby from starting.
        ModelTable source(process, source_), target(process, target_);
        Link link({source, target, process, process, process});
        auto done = link.refresh(Side::source);
        if (done) done = link.refresh(Side::target);
        return done ? work(link) : done;
    };
    is_planning_ = true;
    const auto planned = run([&](Link& link) -> Result<Done> {
        const auto found = compare_tables(link, baseline_of(*record, link), [&](const auto& batch) {
            for (const DifferingKey& key : batch) plan.push_back(step_for(key));
            return Done{};
        });
        return found ? Result<Done>(Done{}) : found.failure();
    });
    is_planning_ = false;
    if (!planned) return;
    Kinds takes{Kind::lost_write, Kind::lost_removal};
    for (const Kind kind : {Kind::added, Kind::changed, Kind::surplus})
        if (chance(3)) takes.add(kind);
    is_return_chosen_ = chance(3);
    if (is_return_chosen_) takes |= Kinds{Kind::removed, Kind::missing, Kind::conflict, Kind::undecidable};
    Repair repair{takes};
    const auto apply = [&](Link& link) {
        const auto done = repair.apply(link, plan, false);
        return done ? repair.apply(link, plan, true) : done;
    };
    for (int attempt = 0; attempt < 3 && !run(apply); ++attempt) ++events["resumed plan"];
    events["skipped key"] += static_cast<int>(repair.skipped);
    is_return_chosen_ = false;
}

void World::look_for_fork(const Record& first_mirror, const Record& note) {
    Process process(*this);
    ModelTable source(process, source_), target(process, target_);
    Link link({source, target, process, process, process});
    if (!link.refresh(Side::source) || !link.refresh(Side::target)) return violate("a table cannot be read");
    Record own;
    own.source = "target";
    own.target = "source";
    ModelRecords records, none;
    if (chance(4)) {
        ++events["unreadable promotion record"];
        if (chance(2))
            records.entries->emplace_back().values.emplace_back().value = note.text().substr(0, 20);
        else
            records.entries = refusal_with(client::api.ERROR_NOT_AUTHORIZED);
        if (find_fork(link, own, records, none)) violate("an unreadable promotion record was taken for an answer");
        records.entries = std::vector<Entry>();
    }
    const auto unknown = find_fork(link, own, none, none);
    if (!unknown || !*unknown || (*unknown)->source_us != 0) violate("a missing promotion record was not noticed");
    const bool has_note = !chance(3);
    events["promotion without a note"] += !has_note;
    records.add(has_note ? note : first_mirror);
    const auto fork = find_fork(link, own, records, none);
    fork_ = fork ? fork->value_or(Fork{}) : Fork{};
    if (fork_->source_us == 0 || fork_->target_us == 0) violate("the times of the promotion were not found");
}

std::string World::run_failback() {
    has_faults_ = is_chained_ = source_.state.is_target = false;
    for (std::int64_t i = 0; i < model_keys; ++i)
        write_at_source(kit::text("k", i), kit::text("first ", i), chance(2) ? now_us_ + hour_us : 0);
    pause_mirror();
    // The sessions expire at the old source while it is away, but are extended in the promoted table.
    const std::array<std::string, 2> sessions{"session 1", "session 2"};
    for (const std::string& key : sessions) write_at_source(key, key, now_us_ + 250 * second_us);
    now_us_ += second_us;
    if (!run_process(Task::catch_up)) return "the first mirror has failed";
    const auto mirrored = source_.cells;
    pause_mirror();
    const Record first_mirror = *stored_record();
    target_.state.clock_us = ++now_us_;
    const Record note = promotion_note({first_mirror}, target_.state);

    std::swap(source_, target_);
    source_.state.is_target = false;
    target_.state.is_target = source_.state.is_promoted = true;
    source_.state.term = 1;
    source_.state.has_lost_no_nodes = true;
    source_.skew_us = below(30 * second_us);
    record_.reset();
    log_.clear();
    history_.clear();
    removed_.clear();
    for (const std::string& key : sessions) touch_at_source(key);
    look_for_fork(first_mirror, note);
    pause_mirror();
    if (chance(2)) purge_tombstones(target_);
    std::map<std::string, std::optional<std::string>> unmirrored;
    std::int64_t purged_removals = 0;
    for (const auto& [key, cell] : mirrored) {
        if (!cell.value || target_.cells.contains(key) || history_.contains(key)) continue;
        ++purged_removals;
        ++events[cell.expires_us != 0 ? "purged removal of a value with a TTL" : "purged removal"];
    }
    for (const auto& [key, cell] : target_.cells) {
        if (mirrored.contains(key) && mirrored.at(key).version == cell.version) continue;
        like_lost_.insert(key);
        if (!history_.contains(key)) unmirrored[key] = cell.value;
        if (cell.value) last_copies_.insert(key);
    }
    history_.clear();
    now_us_ += 250 * second_us;
    fork_->ended_us = now_us_;

    const bool has_stopped = !run_process(Task::catch_up);
    if (const auto counts = stored_record()->stop.counts;
        (has_stopped ? counts.at(static_cast<std::size_t>(Kind::surplus)) : 0) != purged_removals)
        violate("the stop does not name the removals whose tombstones have been purged");
    if (has_stopped && !run_process(Task::copy_back)) {
        ++events["conflict in a failback"];
        accepting_ = stored_record()->stop.id;
        if (!run_process(Task::accept_loss, accepting_)) violate("the loss was not accepted");
    }
    if (!run_process(Task::catch_up)) violate("the reverse mirror did not catch up");
    for (const auto& [key, value] : unmirrored)
        if (value_in(source_, key) != value) violate("the last change of " + key + " was not rescued");
    for (const std::string& key : sessions)
        if (value_in(source_, key) != key || value_in(target_, key) != key) violate(key + " was lost after a touch");
    return violation_;
}

void World::lose_source_data(bool recovers) {
    for (std::int64_t i = 0; i < model_keys; ++i) like_lost_.insert(kit::text("k", i));
    ++events[recovers ? "recovery" : "silent loss"];
    ++log_generation_;
    if (recovers) ++source_.state.recoveries;
    const auto record = stored_record();
    const std::int64_t mirrored_until_us = record ? record->progress.synced_us - target_.skew_us - second_us : 0;
    for (auto& [key, cells] : history_) {
        if (cells.empty() || !chance(8)) continue;
        const Cell latest = cells.back(), earlier = cells[static_cast<std::size_t>(below(std::ssize(cells)))];
        // Unless the source reports a recovery, roll a key back only to an old value. The mirror could not distinguish
        // a rollback to a recent value from a new write.
        const bool goes_back =
            recovers || (earlier.value && earlier.written_us < std::min(mirrored_until_us, now_us_ - 60 * second_us));
        if (goes_back && earlier.value == latest.value) continue;
        if (goes_back)
            source_.cells[key] = earlier;
        else
            source_.cells.erase(key);
        if (latest.value && value_in(target_, key) == latest.value) last_copies_.insert(key);
        const bool has_tombstone = target_.cells.contains(key) && !value_in(target_, key);
        if (has_sound_target_ && !latest.value && has_tombstone && goes_back &&
            earlier.written_us < mirrored_until_us) {
            ++events["lost removal"];
            last_copies_.insert(key);
        }
        cells.clear();
        removed_.erase(key);
    }
}

void World::lose_target_data(bool all) {
    ++events[all ? "emptied target" : "lost target node"];
    std::erase_if(target_.cells, [&](const auto&) { return all || chance(3); });
    std::erase_if(last_copies_, [this](const std::string& key) { return !target_.cells.contains(key); });
    target_damaged_us_ = now_us_;
    target_copy_ = target_.cells;
    if (all) record_.reset();
    if (all) target_.must_fail = true;
    if (!all) ++target_.state.lost_nodes;
}

/// Rolls the target back to when the mirror last saved its progress. The restart is so quick that no call fails.
void World::revert_target() {
    ++events["reverted target"];
    std::erase_if(last_copies_, [this](const std::string& key) {
        return !target_copy_.contains(key) || target_copy_[key].version != target_.cells[key].version;
    });
    target_.cells = target_copy_;
    target_damaged_us_ = now_us_;
    ++target_.restarts;
}

void World::check_recovery_point(Time synced) {
    std::int64_t synced_us = microseconds_between({}, synced);
    if (is_chained_) {
        const auto delivery = std::ranges::lower_bound(deliveries_, synced_us);
        if (delivery == deliveries_.end()) return violate("the lag covers writes that have not reached the source");
        ++events["recovery point of a chain"];
        synced_us = *delivery;
    }
    if (synced_us <= target_damaged_us_) return;
    ++events["recovery point"];
    for (const auto& [key, cells] : history_) {
        const auto later =
            std::ranges::partition_point(cells, [&](const Cell& one) { return one.written_us < synced_us; });
        if (later == cells.begin()) continue;
        const auto held = value_in(target_, key);
        if (std::none_of(later - 1, cells.end(), [&held](const Cell& one) { return one.value == held; }))
            violate("the target lacks a write of " + key + " that the lag covers");
    }
}

Result<Done> World::run_process(Task task, const std::string& accepted_stop) {
    Process process(*this);
    process.accepts = task == Task::accept_loss && accepted_stop == accepting_;
    process.task = task;
    ModelTable source(process, source_), target(process, target_);
    Link link({source, target, process, process, process});
    Job job;
    job.task = task;
    job.accepted_stop = accepted_stop;
    job.wait_ms = model_lease_ms / 5;
    job.own.table = "t";
    job.own.source = fork_ ? "target" : "source";
    job.own.target = fork_ ? "source" : "target";
    job.own.fork = fork_;
    job.own.holder = process.new_request_id();
    job.own.lease_ms = model_lease_ms;
    if (is_chained_ && bug_ != Bug::hides_upstream) job.own.progress.upstream_term = source_.state.term;
    ++running_;
    auto done = run_mirror(link, job);
    --running_;
    return done;
}

void World::decide_about_stop() {
    ++events["stop"];
    if (!has_faults_ || chance(2)) (void)run_process(Task::copy_back);
    if (chance(2)) reconcile();
    const auto record = stored_record();
    if (!record || record->stop.reason.empty() || target_.state.is_promoted) return;
    ++events["accepted loss"];
    accepting_ = record->stop.id;
    (void)run_process(Task::accept_loss, record->stop.id);
    accepting_.clear();
    // Lose more data and repeat the same --accept-loss command, as a service manager would after a restart. The command
    // must not accept the new loss as well.
    const auto after = stored_record();
    if (!has_faults_ || !after || after->stop.id == record->stop.id || has_sound_source_) return;
    lose_source_data(true);
    (void)run_process(Task::accept_loss, record->stop.id);
}

std::string World::run() {
    for (std::int64_t i = 0; i < model_keys; ++i) write_at_source(kit::text("k", i), kit::text("first ", i), 0);
    const auto is_stopped = [this] { return record_ && !stored_record()->stop.reason.empty(); };
    for (int round = 0; round < 12 && violation_.empty(); ++round) {
        (void)run_process(chance(6) && !has_sound_target_ ? Task::check : Task::follow);
        if (is_stopped() && chance(2)) decide_about_stop();
        if (!is_chained_ && chance(6)) pause_mirror();
        if (!is_chained_ && chance(6)) reconcile();
    }
    has_faults_ = false;
    source_.skew_us = target_.skew_us = 0;
    if (target_.state.is_promoted || !violation_.empty()) return violation_;
    auto done = run_process(Task::catch_up);
    if (is_stopped()) {
        decide_about_stop();
        done = run_process(Task::catch_up);
    }
    if (!done) violate("the mirror did not catch up after the faults had ended: " + done.failure().sentence);
    for (std::int64_t i = 0; i < model_keys; ++i)
        if (const std::string key = kit::text("k", i); value_in(source_, key) != value_in(target_, key))
            violate(key + " differs in the end");
    return violation_;
}

}  // namespace ashlar::cli::mirror::model
