// The timers of a node: a table of its components in the order in which they run, each with the time when it is due.
#include <algorithm>

#include "kit/text.h"
#include "node/components.h"

namespace ashlar::node {
namespace {

/// Under load the event loop makes tens of thousands of iterations per second, so most timers are checked at most once
/// per `timers_rest`. If the loop then falls idle, a skipped check is made up for within `timers_rest_most`.
constexpr Duration timers_rest = milliseconds(1);
constexpr Duration timers_rest_most = milliseconds(20);

}  // namespace

template <Pumped when>
void Node::Components::pump_modules(Components& at, const port::Turn& turn) {
    for (Module* module : at.pumped(when)) module->pump(turn);
}

template <Pumped when>
Instant Node::Components::modules_due(const Components& at) {
    Instant first = port::never;
    for (const Module* module : at.pumped(when)) first = std::min(first, module->due());
    return first;
}

inline bool Node::Components::is_any_module_stirring() const {
    for (const Module* module : pumped(Pumped::before_requests))
        if (module->is_stirring()) return true;
    return false;
}

const Node::Components::Timer Node::Components::timers[] = {
    {[](Components& at, const port::Turn& turn) { at.dots.keep_ahead(turn); }, nullptr, false, true},
    {[](Components& at, const port::Turn& turn) {
         at.dots.renew_after_writes(turn, at.engine.applied(), at.parts.limits.tombstone_grace);
         at.watermarks.pump(turn, at.parts.limits.tombstone_grace);
     },
     nullptr, false},
    {[](Components& at, const port::Turn& turn) { at.changes.pump(turn); },
     [](const Components& at) { return at.changes.due(); }},
    {[](Components& at, const port::Turn& turn) {
         if (!at.catalogue.loads().pump(turn.now.steady)) return;
         at.members.self().hot_key = at.catalogue.loads().hot_key();
         at.members.self().large_groups = at.range_hashes.large_groups(at.catalogue);
     },
     [](const Components& at) { return at.catalogue.loads().due(); }, false},
    {[](Components& at, const port::Turn& turn) {
         at.publish_load();
         at.pace_background_work(turn.now.steady);
     },
     nullptr},
    {[](Components& at, const port::Turn& turn) { at.members.pump(turn); },
     [](const Components& at) { return at.members.due(); }},
    {[](Components& at, const port::Turn& turn) { at.addresses.pump(turn, *at.catalogue.ring()); }, nullptr, false},
    {[](Components& at, const port::Turn& turn) { at.consensus.pump(turn); },
     [](const Components& at) { return at.consensus.due(); }, false},
    {[](Components& at, const port::Turn& turn) {
         at.past_actors.pump(turn);
         at.cut_epochs(turn);
     },
     nullptr, false},
    {[](Components& at, const port::Turn& turn) { at.ring_mover.pump(turn); },
     [](const Components& at) { return at.ring_mover.due(); }, false},
    {[](Components& at, const port::Turn& turn) { at.load_survey.pump(turn); },
     [](const Components& at) { return at.load_survey.due(); }, false},
    {[](Components& at, const port::Turn& turn) {
         at.rights_survey.pump(turn);
         at.guard.audit().pump(turn.now.steady);
     },
     [](const Components& at) { return std::min(at.rights_survey.due(), at.guard.audit().due()); }, false},
    {[](Components& at, const port::Turn& turn) { at.leftovers.pump(turn, at.changes.state()); },
     [](const Components& at) { return at.leftovers.due(); }, false},
    {[](Components& at, const port::Turn& turn) { at.hints.pump(turn); },
     [](const Components& at) { return at.hints.due(); }},
    {[](Components& at, const port::Turn& turn) { at.awaited_hints.pump(turn); },
     [](const Components& at) { return at.awaited_hints.due(); }, false},
    {[](Components& at, const port::Turn& turn) {
         at.anti_entropy.pump(turn);
         at.range_hashes.pump(turn);
     },
     [](const Components& at) { return std::min(at.anti_entropy.due(), at.range_hashes.due()); }},
    {[](Components& at, const port::Turn& turn) { at.tree_saver.pump(turn); },
     [](const Components& at) { return at.tree_saver.due(); }, false},
    {[](Components& at, const port::Turn& turn) { at.range_reader.pump(turn); },
     [](const Components& at) { return at.range_reader.due(); }},
    {pump_modules<Pumped::before_requests>, modules_due<Pumped::before_requests>, false},
    {[](Components& at, const port::Turn& turn) { at.stamps.pump(turn); }, nullptr, true, true},
    {pump_modules<Pumped::every_turn>, modules_due<Pumped::every_turn>, true, true},
    {[](Components& at, const port::Turn& turn) { at.commits.pump(turn); },
     [](const Components& at) { return at.commits.due(); }, true, true},
    {[](Components& at, const port::Turn& turn) { at.coordinator.pump(turn); },
     [](const Components& at) { return at.coordinator.due(); }, true, true},
    {[](Components& at, const port::Turn& turn) { at.older_copy.pump(turn); }, nullptr, false},
    {[](Components& at, const port::Turn& turn) { at.block_repair.pump(turn); },
     [](const Components& at) { return at.block_repair.due(); }, false},
    {pump_modules<Pumped::last>, modules_due<Pumped::last>, false},
    {[](Components& at, const port::Turn& turn) { at.maintenance.pump(turn); },
     [](const Components& at) { return at.maintenance.due(); }},
    {[](Components& at, const port::Turn& turn) { at.scheduled_scrub.pump(turn); },
     [](const Components& at) { return at.scheduled_scrub.due(); }, false},
};

/// Runs the timers. Call this at the end of a turn and after a wake-up.
void Node::Components::pump(const port::Turn& turn) {
    rest.has_skipped = !rest.is_stirred && !is_any_module_stirring() && stopping == Stop::no &&
                       turn.now.steady < rest.since + timers_rest;
    if (rest.has_skipped) {
        for (const Timer& timer : timers)
            if (timer.each_turn) timer.pump(*this, turn);
        return;
    }
    rest.is_stirred = false;
    rest.since = turn.now.steady;
    dots.hold(members.is_superseded());
    check_disk(turn);
    if (stopping == Stop::no) check_ledger(turn);
    for (const Timer& timer : timers)
        if (timer.while_stopping || stopping == Stop::no) timer.pump(*this, turn);
}

Instant Node::Components::due_of_resting() const {
    Instant first = port::never;
    for (const Timer& timer : timers)
        if (timer.due != nullptr && !timer.each_turn && (timer.while_stopping || stopping == Stop::no))
            first = std::min(first, timer.due(*this));
    return first;
}

/// Asks the host for a wake-up when the first component is due.
void Node::Components::set_alarm(const port::Turn& turn) {
    if (!rest.has_skipped) rest.due = due_of_resting();
    Instant next = rest.has_skipped ? std::min(rest.due, rest.since + timers_rest_most) : rest.due;
    for (const Timer& timer : timers)
        if (timer.due != nullptr && timer.each_turn && (timer.while_stopping || stopping == Stop::no))
            next = std::min(next, timer.due(*this));
    if (is_any_module_stirring()) next = turn.now.steady;
    // An overdue timer is set to now, so that its delay is not mistaken for a pause of this node.
    next = std::max(next, turn.now.steady);
    if (next >= armed) return;
    armed = next;
    turn.effects.wake_at(next);
}

/// Updates what gossip tells the others about this node.
void Node::Components::publish_load() {
    wire::RosterEntry& self = members.self();
    const std::size_t waiting =
        (coordinator.waiting() + replica_server.waiting()) * 1000 / parts.limits.requests_in_flight;
    self.load_milli = std::max(static_cast<std::uint32_t>(waiting), coordinator.timings().load_milli());
    const bool can_deliver = can_deliver_hints();
    self.hints = can_deliver ? std::max<std::uint64_t>(hints.entries(), may_leave_hints() ? 1 : 0) : 0;
    self.kept = can_deliver ? kept_hints() : std::vector<wire::KeptHints>();
    self.counters = dots.leased();
    self.convergence_age = anti_entropy.oldest();
    const std::uint32_t missing_milli = missing.missing_milli();
    // The rate of a transfer is measured from its very beginning to its very end.
    if ((missing_milli == 0) != (self.refilling_milli + self.filling_milli == 0)) disk_look = Instant{0};
    const bool comes = missing_milli != 0 && lacks_only_incoming();
    self.refilling_milli = comes ? 0 : missing_milli;
    self.filling_milli = comes ? missing_milli : 0;
    self.joint_proven = anti_entropy.joint_proven();
}

void Node::Components::pace_background_work(Instant now) {
    base::BackgroundPace& pace = coordinator.background_pace();
    const port::RingMove& move = changes.state().agreed.move;
    const bool moves_data = move.any() ? !move.paused : missing.any();
    pace.guarantee(moves_data ? parts.limits.rebalance_bytes_per_second : 0);
    pace.pump(now, catalogue.loads().served(), members.self().load_milli);
    background_pressure.set(std::min(pace.pressure_milli() * 100 / base::BackgroundPace::pressure_most, 100u));
    quiet_read_p99.set(pace.quiet_p99(base::BackgroundPace::Request::read).us);
    quiet_write_p99.set(pace.quiet_p99(base::BackgroundPace::Request::write).us);
}

/// Publishes this node's utilisation through gossip, so that every node can give capacity advice.
void Node::Components::publish_utilisation(Instant now, const port::BusyMeasured& busy) {
    wire::RosterEntry& self = members.self();
    const std::uint64_t served = catalogue.loads().served();
    const Duration passed = now - std::exchange(busy_at, now);
    self.busy_milli = std::max(busy.milli, 1u);  // Zero would mean that the node does not report it.
    self.requests = static_cast<std::uint32_t>((served - std::exchange(served_before, served)) * 1'000'000 /
                                               static_cast<std::uint64_t>(std::max<std::int64_t>(passed.us, 1)));
    self.resources = busy.resources;
    self.resources.has_hot_writes = catalogue.loads().take_has_hot_writes();
    // A slowdown limits nothing while nobody writes.
    if (!commits.take_has_held_back()) self.resources.slowdown_percent = 0;
    if (busy.clients != nullptr) self.clients = *busy.clients;
}

/// Replicas refuse the hints of a former member, so nobody must wait for their delivery.
bool Node::Components::can_deliver_hints() const {
    return changes.state().agreed.member(catalogue.self()) != nullptr;
}

/// Returns the replicas for which this node stores the most hints.
std::vector<wire::KeptHints> Node::Components::kept_hints() const {
    std::vector<wire::KeptHints> out;
    if (hints.entries() == 0) return out;
    for (const auto& [owner, account] : hints.accounts())
        if (account.entries != 0) out.push_back({owner, account.entries});
    std::ranges::stable_sort(out, std::greater<>(), &wire::KeptHints::entries);
    if (out.size() > wire::kept_hints_max) out.resize(wire::kept_hints_max);
    return out;
}

/// Whether every range that this node lacks is one that it is still receiving in a rebalancing, so that no read is
/// affected. The result is cached until the ring changes or another range is marked as missing.
bool Node::Components::lacks_only_incoming() {
    const std::pair now{catalogue.ring()->epoch, missing.times_marked()};
    if (now != gaps_seen) gaps_are_incoming = !catalogue.is_read_here(missing.gaps());
    gaps_seen = now;
    return gaps_are_incoming;
}

/// Whether this node is leaving the ring and may still hold or create hints. A leaving member is removed as soon as it
/// reports no hints, so writes in flight must count as hints too. Once there are neither, the result stays false for
/// the rest of the epoch, because a leaving node starts no new writes.
bool Node::Components::may_leave_hints() {
    const ledger::Agreed& agreed = changes.state().agreed;
    const bool leaves = agreed.move.any() && agreed.ring.member(members.self().node) == nullptr;
    if (!leaves || no_hints_in == agreed.epoch()) return false;
    if (!hints.all_delivered() || coordinator.has_writes()) return true;
    no_hints_in = agreed.epoch();
    return false;
}

/// Publishes the state of the disk once a second, so that the status of every node shows a disk that is filling up.
void Node::Components::check_disk(const port::Turn& turn) {
    if (turn.now.steady < disk_look) return;
    disk_look = turn.now.steady + seconds(1);
    note_disk(parts.engine->stats());
    ring_mover.measure_transfer(turn.now.steady, missing.missing_milli(), *parts.engine);
}

void Node::Components::note_disk(const EngineStats& stats) {
    wire::RosterEntry& self = members.self();
    self.disk = stats.writable ? wire::DiskRoom::enough : wire::DiskRoom::none;
    // Data that is only in the commit log is not in any SSTable yet, so both sizes count.
    self.data_bytes = stats.disk_bytes + stats.log_bytes;
    const EngineFigures figures = parts.engine->figures();
    self.disk_free_bytes = figures.disk_free_bytes;
    if (figures.disk_nearly_full && stats.writable) self.disk = wire::DiskRoom::little;
}

/// Rewrites the node metadata file if it has been lost, because the node could not restart with its data otherwise.
void Node::Components::check_ledger(const port::Turn& turn) {
    if (turn.now.steady < ledger_look || !changes.idle()) return;
    ledger_look = turn.now.steady + seconds(5);
    changes.check(turn, [this](const port::Turn&, const Result<void>& found) {
        if (found || found.error().code == Code::overloaded) return;
        parts.log->write(
            LogLevel::error,
            kit::text("the file ", ledger::Ledger::name,
                      " in the data directory was removed or damaged while the node was running; rewriting it"));
    });
}

}  // namespace ashlar::node
