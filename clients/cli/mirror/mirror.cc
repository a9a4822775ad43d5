#include "mirror/mirror.h"

#include "mirror/audit.h"
#include "mirror/upstream.h"
#include "mirror/writer.h"
#include "output/byte_text.h"

namespace ashlar::cli::mirror {
namespace {

constexpr std::int64_t first_delay_ms = 50, longest_delay_ms = 1000;
/// How often a mirror whose target is full tries to free space, by removing keys that the source no longer has.
constexpr std::chrono::seconds room_search_pause(30);

/// Returns the error that explains why the mirror stays stopped after --copy-back.
Failure remaining_failure(const Stop& stop) {
    return needs_operator(
        "the mirror stays stopped, because some keys may have changed at the source since the loss, and were not "
        "copied back. " +
        stop.reason + ". List them with --compare, and export the target if you need their values. " +
        (stop.offers_merge ? "Run --copy-back again to add to the source's sets and maps what only the target's "
                             "have, which includes the elements that were removed since the loss. Or run"
                           : "Then run") +
        " the command once with --accept-loss " + stop.id);
}

Failure stop_failure(const Record& record) {
    if (record.stop.offers_merge) return remaining_failure(record.stop);
    return needs_operator(
        "the mirror has stopped, because the target may hold the last copy of some data. " + record.stop.reason +
        ". Add --compare to the command to list the keys. Then run it once with --copy-back to copy the " +
        (record.stop.is_for_removals ? "removed keys" : "lost writes") + " back to the source, or with --accept-loss " +
        record.stop.id + " to make the target equal to the source");
}

class Mirror {
public:
    Mirror(Link& link, const Plan& plan)
        : link_(link), plan_(plan), lock_(link, plan.own), writer_(link, lock_), upstream_(link, lock_) {}

    Result<Done> run() {
        link_.term = plan_.own.term;
        link_.keep_alive = [this] { return lock_.keep_alive(); };
        Result<Done> done = link_.refresh(Side::source);
        while (done) {
            done = lock_.acquire([this](const Record& record) { return admit(record); });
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

    /// A stopped mirror runs only with --copy-back, or with --accept-loss and the ID of this stop.
    Result<Done> admit(const Record& record) {
        if (record.stop.reason.empty() && plan_.task == Task::accept_loss && !has_begun_)
            return misused("the mirror has not stopped, so there is no loss to accept: run it without --accept-loss");
        const bool decides =
            plan_.task == Task::copy_back || (plan_.task == Task::accept_loss && plan_.accepted_stop == record.stop.id);
        if (record.stop.reason.empty() || (decides && !has_begun_)) return Done{};
        link_.set_phase(Phase::stopped);
        Failure why = stop_failure(record);
        if (plan_.task == Task::accept_loss && !has_begun_)
            why.sentence.insert(0, "the ID " + escape(plan_.accepted_stop) + " is wrong or has been used: ");
        return why;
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
        if (auto checked = plan_.check_direction(); !checked) return checked;
        if (auto fresh = refresh(); !fresh) return fresh;
        if (auto started = upstream_.start(); !started) return started;
        const bool is_first = !std::exchange(has_begun_, true);
        accepted_recoveries_ =
            is_first && plan_.task == Task::accept_loss ? std::optional(lock_.record().stop.recoveries) : std::nullopt;
        has_snapshot_begun_ = false;
        snapshot_end_ = link_.host.now();
        if (accepted_recoveries_) {
            // Give the stop a new ID, so that the argument of --accept-loss works only once. A process supervisor that
            // reruns the same command line then cannot accept a later loss.
            lock_.record().stop.id = new_stop_id();
            if (auto saved = lock_.save(); !saved) return saved;
        }
        if (is_first && !link_.state(Side::target).is_target)
            link_.host.remark(
                "(the target cannot refuse other writers or a forgotten mirror until all its nodes and "
                "mirrors run version 0.12.0 or later)");
        if (is_first && plan_.task == Task::copy_back) {
            has_merged_ = lock_.record().stop.offers_merge;
            const auto copied = copy_back(link_, lock_);
            if (!copied && !link_.check_clocks()) return failed("cannot copy back " + copied.failure().sentence);
            if (!copied) return copied.failure();
            link_.host.remark("copied " + counted(static_cast<std::size_t>(*copied), "key") + " back to the source");
        }
        // Task::check first reads the feed to its end, and only then takes its snapshot. A snapshot alone could not
        // tell a removal whose tombstone has been purged from a lost key.
        if (plan_.task == Task::check && progress().position) progress().needs_copy = true;
        lock_.restart_at(plan_.task > Task::check ? std::nullopt : progress().position);
        may_wait_ = false;
        caught_up_pages_ = 0;
        for (std::int64_t delay_ms = first_delay_ms; !is_finished();) {
            if (link_.host.is_interrupted()) return failed("interrupted");
            const auto done = step();
            if (!done && !may_pass(done.failure())) return done;
            note_clocks();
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
    bool is_finished() const {
        return plan_.task != Task::follow && caught_up_pages_ > (link_.status.is_level ? 0 : 1);
    }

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

    /// Fetches and applies one page. After a failure, the same page is fetched again.
    Result<Done> step() {
        link_.trust_clocks();
        const bool waits = std::exchange(may_wait_, false);
        if (auto looked = waits ? Done{} : upstream_.look_if_due(); !looked) return looked;
        const Time began = link_.host.now();
        const std::int64_t source_clock_us = link_.state(Side::source).clock_us;
        auto page = link_.feed.next(lock_.cursor(), waits ? plan_.wait_ms : 0);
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
        if (auto applied = apply(std::move(page->changes), is_in_snapshot); !applied) return applied;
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
            may_wait_ = plan_.task == Task::follow;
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

        const auto is_witnessed = ask_witnesses(link_, lock_);
        if (!is_witnessed) return is_witnessed.failure();
        has_gone_back_ = has_gone_back_ || *is_witnessed;
        const auto findings = audit(link_, lock_, has_merged_);
        if (!findings) return findings.failure();
        const Record& record = lock_.record();
        const bool has_lost_data = has_recovered || has_gone_back_ || findings->show_loss() ||
                                   (!record.stop.reason.empty() && !record.stop.is_for_removals);
        const bool is_rewritten = has_lost_data && findings->count(Difference::rewritten) != 0;
        // If the source may have been reset to an earlier state, its tombstones are suspect: a tombstone may be an old
        // one that has reappeared in place of a later value.
        const bool may_have_gone_back = has_recovered || has_gone_back_ || (has_lost_data && !progress().is_forked);
        const bool is_removal_suspect = may_have_gone_back && findings->count(Difference::removed) != 0;
        if (accepted_recoveries_
                ? findings->exceed(record.stop.counts)
                : findings->show_loss() || is_rewritten || is_removal_suspect || findings->has_many_removals())
            return stop(*findings, has_recovered, has_lost_data);
        if (has_recovered && !accepted_recoveries_) progress().recoveries = recoveries;
        if (*is_witnessed) progress().witnesses.clear();
        has_gone_back_ = false;
        return Done{};
    }

    Failure stop(const Findings& findings, bool has_recovered, bool has_lost_data) {
        Record& record = lock_.record();
        const char* cause = has_recovered          ? "The source has recovered from a lost majority. "
                            : accepted_recoveries_ ? "More is at stake than when the mirror stopped before. "
                            : has_gone_back_       ? "The source has gone back in time. "
                                                   : "";
        record.stop.reason = cause + findings.text(has_lost_data);
        record.stop.counts = findings.counts();
        record.stop.recoveries = link_.state(Side::source).recoveries;
        record.stop.id = new_stop_id();
        record.stop.is_for_removals =
            !findings.show_loss() && !(has_lost_data && findings.count(Difference::rewritten) != 0);
        const bool has_copied = plan_.task == Task::copy_back && !record.stop.is_for_removals;
        record.stop.offers_merge = has_copied && findings.mergeable != 0;
        link_.set_phase(Phase::stopped);
        if (auto saved = lock_.save(); !saved) return saved.failure();
        return has_copied ? remaining_failure(record.stop) : stop_failure(record);
    }

    /// Writes changes to the target. `shows_removals` means that a key which was really removed at the source must have
    /// a tombstone there. A key that is gone without one has then been lost, and the mirror stops.
    Result<Done> write(std::vector<Entry> changes, bool shows_removals) {
        const bool is_in_snapshot = link_.status.phase != Phase::following;
        std::vector<Witness> witnesses = progress().witnesses;
        note_witnesses(witnesses, changes, is_in_snapshot, link_.state(Side::source).clock_us);
        const auto unexplained = writer_.apply(
            std::move(changes), shows_removals && !has_consent() ? Removes::only_explained : Removes::any);
        if (!unexplained) return unexplained.failure();
        if (!*unexplained) {
            progress().witnesses = std::move(witnesses);
            return Done{};
        }
        auto findings = audit(link_, lock_);
        if (!findings) return findings.failure();
        if (findings->count(Difference::lost) == 0) findings->add(Difference::lost, **unexplained);
        return stop(*findings, false, true);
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
        has_merged_ = false;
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
        return link_.each_page(Side::target, [this](const std::vector<std::string>& keys) -> Result<Done> {
            auto found = link_.read(Side::source, keys);
            if (!found) return found.failure();
            if (auto safe = check_source(false); !safe) return safe;
            std::erase_if(*found, [](const Entry& entry) { return !entry.values.empty(); });
            return write(std::move(*found),
                         link_.source.kind != client::TableKind::serial || link_.state(Side::source).is_reported);
        });
    }

    Link& link_;
    const Plan& plan_;
    Lock lock_;
    Writer writer_;
    Upstream upstream_;
    bool has_merged_ = false;  ///< --copy-back has added missing elements to the source's sets and maps.
    bool has_begun_ = false;   ///< The lock has been taken at least once.
    bool has_snapshot_begun_ = false;
    /// The source has been found to be in an earlier state than before, and no audit has passed since.
    bool has_gone_back_ = false;
    bool may_wait_ = false;
    int caught_up_pages_ = 0;
    /// Set while --accept-loss is in force. The value is the number of times that the source's cluster had recovered
    /// from a lost majority when the mirror stopped. It is kept only in memory, so the mirror stays stopped if this run
    /// is interrupted.
    std::optional<std::int32_t> accepted_recoveries_;
    Time next_room_search_;
    Time snapshot_end_;  ///< The time by which the last snapshot had ended.
};

}  // namespace

Result<Done> run_mirror(Link& link, const Plan& plan) {
    return Mirror(link, plan).run();
}

}  // namespace ashlar::cli::mirror
