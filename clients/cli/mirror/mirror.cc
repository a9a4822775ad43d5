#include "mirror/mirror.h"

#include "mirror/repair.h"
#include "mirror/upstream.h"
#include "mirror/writer.h"
#include "output/byte_text.h"

namespace ashlar::cli::mirror {
namespace {

constexpr std::int64_t first_delay_ms = 50, longest_delay_ms = 1000;
/// How often a mirror whose target is full tries to free space, by removing keys that the source no longer has.
constexpr std::chrono::seconds room_search_pause(30);

/// How often the settings of the two tables are compared, and how soon that is tried again after a failure.
constexpr std::chrono::seconds settings_pause(10), unknown_settings_pause(300);

Failure stop_failure(const Stop& stop, const Job& job) {
    const char* rescue =
        stop.offers_merge ? "Run --copy-back again to add to the source's sets and maps what only the target's have, "
                            "which includes the elements that were removed since the loss."
                          : "With --copy-back, this command gives the source the writes and removals that it lacks.";
    return needs_operator("the mirror has stopped, because the target may hold the last copy of some data. " +
                          stop.reason + ". To see what this means and choose what to rescue, run `" + job.plan_command +
                          "`. " + rescue + " When nothing is left to rescue, --accept-loss " + stop.id +
                          " makes the target equal to the source");
}

class Mirror {
public:
    Mirror(Link& link, const Job& job)
        : link_(link), job_(job), lock_(link, job.own), writer_(link, lock_), upstream_(link, lock_) {}

    Result<Done> run() {
        link_.term = job_.own.term;
        link_.keep_alive = [this] { return lock_.keep_alive(); };
        Result<Done> done = link_.refresh(Side::source);
        while (done) {
            done = lock_.acquire([this](const Record& record) { return admit(record); });
            if (has_rival_finished_) return Done{};
            const bool was_held = static_cast<bool>(done);
            if (done) done = follow();
            if (done || !was_held || !lock_.was_lost()) break;
            done = Done{};
        }
        link_.keep_alive = [] { return Done{}; };
        const auto released = lock_.release();
        return done ? released : explained(done.failure());
    }

private:
    using Phase = Status::Phase;
    using Removes = Writer::Removes;

    Progress& progress() { return lock_.record().progress; }
    std::string new_stop_id() { return kit::hex(link_.host.new_request_id().substr(12)); }

    Result<Done> admit(const Record& record) {
        if (job_.task != Task::follow && lock_.has_live_rival()) return meet_rival(record);
        if (job_.task != Task::accept_loss || has_begun_) return Done{};
        if (record.stop.reason.empty())
            return misused("the mirror has not stopped, so there is no loss to accept: run it without --accept-loss");
        if (job_.accepted_stop == record.stop.id) return Done{};
        link_.set_phase(Phase::stopped);
        Failure why = stop_failure(record.stop, job_);
        why.sentence.insert(0, "the ID " + escape(job_.accepted_stop) + " is wrong or has been used: ");
        return why;
    }

    /// Called while a command that should end waits for a mirror that may run for ever. In a switchover, the other
    /// process does the same work, so the wait ends once it has copied every write of the demoted source.
    Result<Done> meet_rival(const Record& record) {
        const TableState& source = link_.state(Side::source);
        has_rival_finished_ = job_.task == Task::catch_up && source.is_target && link_.status.synced &&
                              record.progress.closed_term == source.term && record.stop.reason.empty();
        const std::string rival = "(" + escape(link_.status.holder) + " is running this mirror";
        if (has_rival_finished_) {
            link_.host.remark(rival + ", and has copied the last write of the source)");
            return failed("another process has finished the task");
        }
        if (!std::exchange(has_met_rival_, true))
            link_.host.remark(rival + ", so this command waits. Stop that process and any standby)");
        return Done{};
    }

    /// Returns a more helpful error than the node's if the state of a table explains the failure, for example because
    /// the target has been promoted.
    Failure explained(const Failure& why) {
        if (why.error_code == 0 || link_.host.is_interrupted()) return why;
        if (const auto target = link_.target.read({}); target && target->state.is_promoted)
            return promoted_target(link_.target.name);
        const auto source = link_.source.read({});
        return !source && source.failure().exit == Exit::conflict ? at_side(Side::source, source.failure()) : why;
    }

    Result<Done> follow() {
        // Check again for a mirror in the opposite direction, which may have started at the same time as this one.
        if (auto checked = job_.check_direction(); !checked) return checked;
        if (auto fresh = refresh(); !fresh) return fresh;
        if (auto started = upstream_.start(); !started) return started;
        if (job_.task == Task::copy_back) return copy_back();
        const bool is_first = !std::exchange(has_begun_, true);
        accepted_recoveries_ =
            is_first && job_.task == Task::accept_loss ? std::optional(lock_.record().stop.recoveries) : std::nullopt;
        has_snapshot_begun_ = false;
        snapshot_end_ = link_.host.now();
        if (accepted_recoveries_) {
            writer_.saves = true;
            // Give the stop a new ID, so that the argument of --accept-loss works only once. A process supervisor that
            // reruns the same command line then cannot accept a later loss.
            lock_.record().stop.id = new_stop_id();
            if (auto saved = lock_.save(); !saved) return saved;
        }
        if (is_first && !link_.state(Side::target).is_target)
            link_.host.remark("(the target cannot refuse other writers while a mirror of version 0.11.0 is running)");
        // Task::check first reads the feed to its end, and only then takes its snapshot. A snapshot alone could not
        // tell a removal whose tombstone has been purged from a lost key.
        if (job_.task == Task::check && progress().position) progress().needs_copy = true;
        // A stopped mirror begins a snapshot, whose audit shows whether the reason for the stop still holds.
        lock_.restart_at(lock_.record().stop.reason.empty() ? progress().position : std::nullopt);
        may_wait_ = false;
        caught_up_pages_ = 0;
        for (std::int64_t delay_ms = first_delay_ms; !is_finished();) {
            if (link_.host.is_interrupted()) return failed("interrupted");
            const auto done = step();
            if (!done && !may_pass(done.failure())) return done;
            note_clocks();
            if (done) note_settings();
            const auto problem = done ? link_.check_clocks() : done;
            link_.status.delay = problem ? "" : problem.failure().sentence;
            link_.publish();
            link_.status.is_level = link_.status.is_level && is_finished();
            delay_ms = done ? first_delay_ms : std::min(2 * delay_ms, longest_delay_ms);
            if (!done) link_.host.pause(delay_ms);
            if (auto alive = is_finished() ? lock_.save() : lock_.keep_alive(); !alive) return alive;
            if (!lock_.end_rewind()) continue;
            may_wait_ = false;
            caught_up_pages_ = 0;
            has_snapshot_begun_ = has_snapshot_begun_ && lock_.cursor();
        }
        return Done{};
    }

    /// Whether a task that ends after catching up is done. If the last page of the feed contained changes, one more
    /// page is read, because only an empty page shows that the lag is zero.
    bool is_finished() const { return job_.task != Task::follow && caught_up_pages_ > (link_.status.is_level ? 0 : 1); }

    Result<Done> refresh() {
        if (auto fresh = link_.refresh(Side::target); !fresh) return fresh;
        if (const std::int32_t lost = link_.state(Side::target).lost_nodes; progress().lost_nodes < lost) {
            progress().lost_nodes = lost;
            lock_.doubt_target();
        }
        return link_.refresh(Side::source);
    }

    /// If the two clusters' clocks disagree, switches to other nodes. If the table has values with a TTL, this also
    /// schedules a new snapshot, because a node whose clock is ahead may have expired values too early.
    void note_clocks() {
        if (link_.check_clocks()) return;
        link_.source.try_another_node();
        link_.target.try_another_node();
        if (!progress().has_expiries) return;
        progress().needs_copy = true;
        if (link_.skew_us() > clock_tolerance_us) lock_.doubt_target();
    }

    void note_settings() {
        if (link_.host.now() < next_settings_) return;
        const auto other = job_.other_settings();
        if (!other && next_settings_ == Time())
            link_.host.remark("(the settings of the tables cannot be compared: " + other.failure().sentence + ")");
        next_settings_ = link_.host.now() + (other ? settings_pause : unknown_settings_pause);
        if (other && std::exchange(progress().other_settings, *other) != *other && !other->empty())
            link_.host.remark("warning: the target has other settings than the source: " + escape(*other));
    }

    /// Fetches and applies one page. After a failure, the same page is fetched again.
    Result<Done> step() {
        link_.trust_clocks();
        const bool waits = std::exchange(may_wait_, false);
        if (auto looked = waits ? Done{} : upstream_.look_if_due(); !looked) return looked;
        const Time began = link_.host.now();
        const std::int64_t source_clock_us = link_.state(Side::source).clock_us;
        auto page = link_.feed.next(lock_.cursor(), waits ? job_.wait_ms : 0);
        const bool is_in_snapshot =
            page && (page->snapshot_begins || page->snapshot_ends || page->__isset.snapshot_milli);
        if (page && waits && page->changes.empty() && !is_in_snapshot) return Done{};
        link_.publish();
        // Refresh the tables' states even without changes, to notice that the target was promoted or is gone.
        if (auto fresh = page ? refresh() : link_.refresh(Side::target); !fresh) return fresh;
        if (!page) return give_up_position(page.failure());
        if (std::ranges::any_of(page->changes, has_expiry)) progress().has_expiries = true;
        if (auto clocks = link_.check_clocks(); !clocks && progress().has_expiries) return clocks;

        const bool was_empty = page->changes.empty();
        link_.status.unreachable = page->unreachable;
        link_.status.snapshot_milli = page->snapshot_ends ? 1000 : page->snapshot_milli;
        if (auto safe = check_source(page->snapshot_begins); !safe) return safe;
        link_.set_phase(is_in_snapshot ? Phase::snapshot : Phase::following);
        if (auto applied = apply({page->changes.begin(), page->changes.end()}, is_in_snapshot); !applied)
            return applied;
        if (page->snapshot_ends)
            if (auto removed = remove_strays(); !removed) return removed;
        if (auto held = lock_.renew(); !held || lock_.is_rewound()) return held;
        if (page->snapshot_ends) end_snapshot();
        has_snapshot_begun_ = has_snapshot_begun_ || page->snapshot_begins;
        lock_.advance(page->position);
        note_clocks();
        if (!is_in_snapshot && !waits) note_progress(*page, began, source_clock_us, was_empty);
        return Done{};
    }

    /// Starts a snapshot if the source rejects the feed position, as it does after a restore from copies of its disks.
    Result<Done> give_up_position(const Failure& why) {
        if (why.error_code != client::api.ERROR_CONFLICT || !lock_.cursor()) return at_side(Side::source, why);
        if (auto same = link_.refresh(Side::source); !same) return same;
        lock_.restart_at(std::nullopt);
        progress().may_replace = false;
        accepted_recoveries_.reset();
        has_gone_back_ = true;
        return Done{};
    }

    /// Advances the recovery point after a page was fetched without long-polling. `began` and `source_clock_us` are the
    /// local time and the source's time just before the fetch.
    void note_progress(const thrift::ChangesResponse& page, Time began, std::int64_t source_clock_us, bool was_empty) {
        if (progress().needs_copy) {
            // A new snapshot is due, but start it only once the feed has caught up. The audit before the snapshot then
            // finds few differences.
            if (!page.caught_up || (progress().has_expiries && !link_.check_clocks())) return;
            progress().needs_copy = false;
            progress().is_repairing = true;
            progress().position.reset();
            lock_.restart_at(std::nullopt);
            return;
        }
        if (page.caught_up) {
            set_synced(began, source_clock_us);
            link_.status.is_level = was_empty && link_.status.upstream_lag_us == 0;
            may_wait_ = job_.task == Task::follow;
            ++caught_up_pages_;
        } else if (page.unreachable == 0 && page.lag_us > 0) {
            set_synced(began - std::chrono::microseconds(page.lag_us), source_clock_us - page.lag_us);
        }
    }

    void set_synced(Time time, std::int64_t source_clock_us) {
        // Keys that changed during a snapshot may be stale at the target. Do not advance the recovery point until the
        // feed has been applied up to the time at which the snapshot ended.
        if (progress().awaits_recovery_point && time < snapshot_end_) return;
        progress().awaits_recovery_point = false;
        upstream_.set_synced(time);
        if (link_.check_clocks())
            progress().source_synced_us = std::max(source_clock_us, link_.clock_at(Side::source, time));
    }

    /// Whether --accept-loss or --force allows the current snapshot to destroy data that only the target has.
    bool has_consent() { return accepted_recoveries_ || progress().may_replace; }

    /// Audits the source, and stops the mirror if the source seems to have lost data. The audit runs only when a
    /// snapshot begins, or after the source's cluster has recovered from the loss of a majority of its nodes.
    Result<Done> check_source(bool snapshot_begins) {
        const std::int32_t recoveries = link_.state(Side::source).recoveries;
        const bool has_recovered = recoveries > progress().recoveries.value_or(recoveries);
        // --accept-loss covers only the loss that was reported to the operator. It no longer applies if the source has
        // recovered from another lost majority, or if a second snapshot begins.
        if (accepted_recoveries_ && (recoveries > *accepted_recoveries_ || (snapshot_begins && has_snapshot_begun_)))
            accepted_recoveries_.reset();
        if (has_recovered || (snapshot_begins && lock_.cursor())) progress().may_replace = false;
        const bool is_due = snapshot_begins || (has_recovered && !accepted_recoveries_);
        if (!is_due || progress().may_replace) return Done{};

        const auto findings = audit();
        if (!findings) return findings.failure();
        if (accepted_recoveries_ ? findings->exceed(lock_.record().stop.counts) : is_at_stake(*findings))
            return stop(*findings);
        has_gone_back_ = false;
        if (!accepted_recoveries_) end_stop(recoveries);
        return Done{};
    }

    /// Compares the tables, and notes any evidence that the source has lost data.
    Result<Findings> audit(const DifferenceHandler& on_batch = {}) {
        link_.set_phase(Phase::auditing);
        Baseline baseline = baseline_of(lock_.record(), link_);
        baseline.is_source_complete = baseline.is_source_complete && !has_gone_back_;
        baseline.has_merged = has_merged_;
        auto findings = compare_tables(link_, baseline, on_batch);
        if (!findings) return findings;
        progress().has_expiries = progress().has_expiries || findings->has_expiries;
        const bool is_too_soon_for_purges =
            progress().synced_us != 0 && link_.state(Side::source).clock_us < baseline.synced_us + shortest_grace_us;
        const bool shows_loss = findings->count(Kind::lost_write) + findings->count(Kind::lost_removal) != 0 ||
                                (findings->count(Kind::missing) != 0 && is_too_soon_for_purges);
        // After a failover, the lost writes are those that were never mirrored, and the source is not to blame.
        has_lost_data_ = has_gone_back_ || has_lost_data(lock_.record(), link_.state(Side::source)) ||
                         (shows_loss && !baseline.fork);
        return findings;
    }

    /// After a loss, even an ordinary change of the source may build on lost data.
    bool is_at_stake(const Findings& findings) const {
        return findings.need_decision() || (has_lost_data_ && findings.overwrites != 0);
    }

    Failure stop(const Findings& findings) {
        Stop& stop = lock_.record().stop;
        const std::int32_t recoveries = link_.state(Side::source).recoveries;
        const bool is_after_drill = progress().is_forked && !lock_.record().fork.value_or(Fork{}).is_failback;
        const char* cause =
            recoveries > progress().recoveries.value_or(recoveries) ? "The source has recovered from a lost majority. "
            : accepted_recoveries_ ? "More is at stake than when the mirror stopped before. "
            : has_lost_data_       ? "The source has lost data or gone back in time. "
            : is_after_drill ? "If the target was promoted for a drill, its writes are tests that need no rescue. "
                             : "";
        stop.reason = cause + ("The keys that differ are " + findings.text());
        // A restart that finds the same loss must not invalidate the ID that an operator is about to use.
        if (stop.id.empty() || recoveries > stop.recoveries || findings.exceed(stop.counts)) stop.id = new_stop_id();
        if (!stop.has_lost_data) stop.lost_keys = findings.count(Kind::missing);
        stop.has_lost_data = has_lost_data_;
        stop.counts = findings.counts;
        stop.recoveries = recoveries;
        stop.offers_merge = job_.task == Task::copy_back && findings.mergeable != 0;
        link_.set_phase(Phase::stopped);
        if (auto saved = lock_.save(); !saved) return saved.failure();
        return stop_failure(stop, job_);
    }

    /// `recoveries` is the source's count from before the audit that found nothing at stake.
    void end_stop(std::int32_t recoveries) {
        progress().recoveries = recoveries;
        if (!std::exchange(lock_.record().stop, {}).reason.empty()) progress().position.reset();
    }

    /// Repairs the source with the kinds of difference that are known to be losses, and ends a stop if that suffices.
    Result<Done> copy_back() {
        const Stop before = lock_.record().stop;
        const std::int32_t recoveries = link_.state(Side::source).recoveries;
        auto findings = audit();
        Repair repair{{Kind::lost_write, Kind::lost_removal}};
        // If more keys are missing than when the loss was found, applications have removed some of them.
        if (findings && has_lost_data_ && (!before.has_lost_data || findings->count(Kind::missing) <= before.lost_keys))
            repair.takes.add(Kind::missing);
        if (before.offers_merge) repair.merges = {Kind::changed, Kind::conflict, Kind::undecidable};
        const bool had_lost_data = has_lost_data_;
        for (const bool needs_room : {false, true})
            if (findings)
                findings = audit([&](const std::vector<DifferingKey>& batch) {
                    std::vector<Step> steps;
                    for (const DifferingKey& key : batch) steps.push_back(step_for(key));
                    return repair.apply(link_, std::move(steps), needs_room);
                });
        if (auto done = findings ? repair.find_contested(link_, link_.host.now()) : Done{}; !done) return done;
        const auto copied = static_cast<std::size_t>(repair.written + repair.removed);
        link_.host.remark("copied " + counted(copied, "key") + " back to the source");
        has_merged_ = before.offers_merge;
        if (findings) findings = audit();
        if (!findings && !link_.check_clocks()) return failed("cannot copy back " + findings.failure().sentence);
        if (!findings) return findings.failure();
        has_lost_data_ = has_lost_data_ || had_lost_data;
        if (is_at_stake(*findings)) return stop(*findings);
        if (before.reason.empty() && copied == 0 && findings->overwrites != 0)
            return needs_operator(
                "the source has lost nothing, but has changed since it was last mirrored. The keys that "
                "differ are " +
                findings->text() + ". To undo such changes, leave the mirror off and run `" + job_.plan_command + "`");
        end_stop(recoveries);
        link_.host.remark("the target was not changed, and the mirror can be started again");
        if (auto saved = lock_.save(); !saved || repair.contested.empty()) return saved;
        return needs_operator("check the " + counted(repair.contested.size(), "key") + " that may have been removed");
    }

    /// Writes changes to the target. `shows_removals` means that a key which was really removed at the source must have
    /// a tombstone there. A key that is gone without one has then been lost, and the mirror stops.
    Result<Done> write(std::vector<Entry> changes, bool shows_removals) {
        // The audit has accepted the keys that a promoted table seems to have removed and purged. It cannot notice
        // every loss, so their values are saved.
        const bool is_failback = baseline_of(lock_.record(), link_).is_source_complete;
        const Removes removes = !shows_removals || has_consent() ? Removes::any
                                : is_failback                    ? Removes::saving_unexplained
                                                                 : Removes::only_explained;
        const auto unexplained = writer_.apply(std::move(changes), removes);
        if (!unexplained) return unexplained.failure();
        if (!*unexplained) return Done{};
        const auto findings = audit();
        if (!findings) return findings.failure();
        if (is_at_stake(*findings)) return stop(*findings);
        Failure again = failed("the key " + escape(**unexplained) + " has changed while it was being checked");
        again.error_code = client::api.ERROR_UNAVAILABLE;
        return again;
    }

    Result<Done> apply(std::vector<Entry> changes, bool is_in_snapshot) {
        // A removal in the change log is always genuine. In a snapshot, however, a key with neither a value nor a
        // tombstone may have been lost, so write() must check for that. The check is skipped for serial tables, whose
        // feed never shows tombstones and delivers only keys that were once written.
        const auto applied =
            write(std::move(changes), is_in_snapshot && link_.source.kind != client::TableKind::serial);
        const bool is_full = !applied && applied.failure().error_code == client::api.ERROR_NO_SPACE;
        if (!is_full || link_.host.now() < next_room_search_) return applied;
        // The target is full, and the removals that would make room may come later in the feed, so apply them now.
        const auto removed = remove_strays();
        next_room_search_ = link_.host.now() + room_search_pause;
        return removed ? applied : removed;
    }

    void end_snapshot() {
        if (accepted_recoveries_) progress().recoveries = std::max(progress().recoveries, accepted_recoveries_);
        accepted_recoveries_.reset();
        progress().may_replace = progress().is_forked = progress().is_repairing = false;
        lock_.record().stop = {};
        progress().awaits_recovery_point = true;
        snapshot_end_ = link_.host.now();
    }

    /// Removes the keys that the target has and the source does not. Each of the target's keys is looked up at the
    /// source. This avoids keeping a list of the snapshot's keys, and so also works if an earlier process began the
    /// snapshot.
    Result<Done> remove_strays() {
        link_.set_phase(Phase::removing);
        Page page;
        do {
            if (auto listed = link_.list(Side::target, page, false); !listed) return listed;
            if (page.keys.empty()) continue;
            auto found = link_.read(Side::source, page.keys);
            if (!found) return found.failure();
            if (auto safe = check_source(false); !safe) return safe;
            std::erase_if(*found, [](const Entry& entry) { return !entry.values.empty(); });
            if (auto done = write(std::move(*found), true); !done) return done;
        } while (page.next);
        return Done{};
    }

    Link& link_;
    const Job& job_;
    Lock lock_;
    Writer writer_;
    Upstream upstream_;
    bool has_merged_ = false;  ///< --copy-back has added missing elements to the source's sets and maps.
    bool has_begun_ = false;   ///< The lock has been taken at least once.
    bool has_snapshot_begun_ = false, has_met_rival_ = false, has_rival_finished_ = false;
    bool has_lost_data_ = false;  ///< The last audit had evidence that the source has lost data.
    /// The source has been found to be in an earlier state than before, and no audit has passed since.
    bool has_gone_back_ = false;
    bool may_wait_ = false;
    int caught_up_pages_ = 0;
    /// Set while --accept-loss is in force. The value is the number of times that the source's cluster had recovered
    /// from a lost majority when the mirror stopped. It is kept only in memory, so the mirror stays stopped if this run
    /// is interrupted.
    std::optional<std::int32_t> accepted_recoveries_;
    Time next_room_search_, next_settings_;
    Time snapshot_end_;  ///< The time by which the last snapshot had ended.
};

}  // namespace

Result<Done> run_mirror(Link& link, const Job& job) {
    return Mirror(link, job).run();
}

}  // namespace ashlar::cli::mirror
