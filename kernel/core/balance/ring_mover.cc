#include "balance/ring_mover.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "balance/cut_ring.h"
#include "balance/node_machines.h"
#include "balance/node_names.h"
#include "base/work_of.h"
#include "kit/text.h"
#include "port/machine.h"

namespace ashlar::balance {
namespace {

/// How often to check whether the rebalancing can advance, which is about as often as gossip brings progress.
constexpr Duration look_pause = milliseconds(250);
/// The minimum interval between progress reports, because hints come and go constantly under load.
constexpr Duration report_pause = milliseconds(50);
/// If the rebalancing makes no progress for this long, partitions that write to both old and new replicas return to
/// their old replicas. The limit doubles each time that it expires, so that a comparison of any length ends eventually.
constexpr Duration joint_limit_first = seconds(60);
/// This only prevents an overflow.
constexpr std::uint32_t joint_doublings_most = 20;
/// The list of waiting nodes must be stable for this long, so that nodes that start together are added together.
constexpr Duration gather = seconds(5);

/// Leaving members stay this long after their last partition has moved, so that the consumers of change feeds can
/// finish reading their change logs.
constexpr Duration leaving_members_linger = seconds(5);

Duration joint_limit(std::uint32_t timeouts) {
    return Duration{joint_limit_first.us << std::min(timeouts, joint_doublings_most)};
}

bool lingers(const ledger::Agreed& state) {
    return state.has_feed() && state.move.finished_in() && state.members().size() > state.ring.members.size();
}

}  // namespace

bool cannot_receive(const wire::RosterEntry& entry) {
    return entry.refilling_milli + entry.filling_milli != 0 &&
           (entry.has(wire::Alarm::disk_full) || entry.has(wire::Alarm::disk_hangs));
}

NodeId RingMover::driver() {
    if (std::exchange(voters_of_, agreed().epoch()) != agreed().epoch()) voters_ = agreed().voters();
    for (const NodeId voter : voters_)
        if (parts_.members.state(voter) != PeerState::down) return voter;
    return {};
}

/// Sends this node's progress directly to the node that drives the rebalancing, because gossip takes a second or two.
void RingMover::report(const port::Turn& turn) {
    const wire::RosterEntry& self = parts_.members.self();
    const Reported now{self.epoch, self.joint_proven, self.refilling_milli + self.filling_milli == 0, self.hints != 0};
    if (now == reported_ || turn.now.steady < report_at_) return;
    reported_ = now;
    report_at_ = turn.now.steady + report_pause;
    if (const NodeId to = driver(); to.value != 0 && to != self.node) parts_.members.report(turn, to);
}

MemberReports RingMover::reports() const {
    MemberReports out;
    const auto refused = parts_.members.refused();
    for (const member::MemberStatus& seen : parts_.members.standings()) {
        const wire::RosterEntry& entry = *seen.entry;
        out[entry.node] = MemberReport{entry.name,
                                       seen.state != PeerState::down && !entry.stopping,
                                       entry.epoch,
                                       entry.joint_proven,
                                       entry.refilling_milli + entry.filling_milli,
                                       entry.hints,
                                       refused.contains(entry.node)};
    }
    const NodeNames names(parts_.changes, parts_.members);
    for (const Member& member : agreed().members())
        if (!out.contains(member.node)) out[member.node].name = names.name_of(member.node);
    return out;
}

void RingMover::pump(const port::Turn& turn) {
    if (agreed().move.any()) report(turn);
    if (turn.now.steady < look_at_) return;
    look_at_ = turn.now.steady + look_pause;
    if (agreed().epoch() != epoch_) {
        epoch_ = agreed().epoch();
        since_ = turn.now.steady;
    }
    if (!agreed().move.any()) joint_timeouts_ = 0;
    if (proposing_ || !drives()) return;
    if (!agreed().move.any()) return add_waiting_nodes(turn);
    if (lingers(agreed()) && turn.now.steady - since_ < leaving_members_linger) return;
    const bool give_up_joint = turn.now.steady - since_ > joint_limit(joint_timeouts_);
    auto reports = std::make_shared<const MemberReports>(this->reports());
    ledger::Agreed next = agreed();
    const StepResult found = advance_moves(next, parts_.replicators, *reports, give_up_joint);
    if (!found.changed) return;
    proposing_ = true;
    parts_.propose(
        turn,
        [this, reports, give_up_joint, base = epoch_](ledger::Agreed& state) -> Result<void> {
            if (state.epoch() == base && advance_moves(state, parts_.replicators, *reports, give_up_joint).changed)
                return {};
            return fail(Code::conflict, "another cluster change was committed first");
        },
        Instant{},
        [this, has_timed_out = found.has_timed_out](const port::Turn& later, const Result<void>& outcome) {
            proposing_ = false;
            look_at_ = later.now.steady;
            if (outcome && has_timed_out) extend_joint_limit();
        },
        {});
}

void RingMover::extend_joint_limit() {
    const Duration expired = joint_limit(joint_timeouts_++);
    parts_.log.write(LogLevel::warn, kit::text("rebalancing could not verify the new replicas within ",
                                               expired.us / 1'000'000, " s; it tries again with a limit of ",
                                               joint_limit(joint_timeouts_).us / 1'000'000, " s"));
}

void RingMover::measure_transfer(Instant now, std::uint32_t missing_milli, const StorageEngine& engine) {
    const bool is_waiting = missing_milli != 0 && (agreed().move.paused || is_held_up());
    receive_rate_.observe(now, missing_milli, is_waiting, [&engine] {
        const std::optional<TableSizes> sizes = engine.table_sizes();
        if (!sizes) return engine.stats().disk_bytes;
        std::uint64_t bytes = 0;
        for (const auto& [table, size] : *sizes) bytes += size.bytes;
        return bytes;
    });
    parts_.members.self().received_bytes_per_second = receive_rate_.bytes_per_second();
}

bool RingMover::is_held_up() const {
    return std::ranges::any_of(agreed().members(), [this](const Member& member) {
        if (std::ranges::binary_search(agreed().move.dead, member.node)) return false;
        return parts_.members.state(member.node) == PeerState::down ||
               cannot_receive(*parts_.members.entry(member.node));
    });
}

/// Adds the waiting nodes that have cluster.join: auto. This is called only while no rebalancing is in progress.
void RingMover::add_waiting_nodes(const port::Turn& turn) {
    std::vector<NodeId> waiting;
    NodeMachines::Entries entries;
    for (const member::MemberStatus& seen : parts_.members.standings()) {
        const wire::RosterEntry& entry = *seen.entry;
        if (entry.join != wire::JoinMode::automatic || entry.epoch.value != 0 || seen.state != PeerState::alive)
            continue;
        if (agreed().member(entry.node) != nullptr) continue;
        entries.push_back(&entry);
    }
    const NodeMachines machines(parts_.changes, parts_.members);
    RingEdit edit;
    for (const wire::RosterEntry* entry : entries) {
        // Wait for all nodes of the machine, so that the data moves only once.
        if (!machines.is_complete(*entry, entries)) continue;
        waiting.push_back(entry->node);
        edit.join.push_back(port::member_of(*entry));
    }
    machines.add_machines(edit);
    if (waiting != waiting_) {
        waiting_ = std::move(waiting);
        waiting_since_ = turn.now.steady;
    }
    if (waiting_.empty() || turn.now.steady - waiting_since_ < gather) return;
    waiting_since_ = turn.now.steady;
    proposing_ = true;
    if (!keeps_order(parts_.partitioner)) return propose_join(turn, edit);
    parts_.survey(turn, [this, edit](const port::Turn& later, const std::vector<MeasuredNode>& measured) {
        RingEdit dealt = edit;
        deal_by_data(dealt, cut_by_data(agreed().ring, measured));
        propose_join(later, dealt);
    });
}

void RingMover::propose_join(const port::Turn& turn, const RingEdit& edit) {
    const auto from = std::make_shared<const ledger::Agreed>(agreed());
    const auto wanted = std::make_shared<WantedRing>();
    auto work = base::work_of(
        [&partitioner = parts_.partitioner, replicators = parts_.replicators, from, edit, wanted]() -> Result<void> {
            auto planned = plan_ring(*from, edit, partitioner, replicators);
            if (!planned) return planned.error();
            *wanted = std::move(*planned);
            return {};
        });
    const auto begin = [from, wanted](ledger::Agreed& state) -> Result<void> {
        // Only a change of the ring or the replication invalidates the plan. Other metadata changes must not block it.
        if (state.move.any() || !ring::same_layout(state.ring, from->ring) || state.replicator != from->replicator ||
            widest_replication(state.tables) != widest_replication(from->tables))
            return fail(Code::conflict, "another change of the ring was committed first");
        return begin_move(state, *wanted);
    };
    const auto end = [this, count = edit.join.size()](const port::Turn&, const Result<void>& outcome) {
        proposing_ = false;
        parts_.log.write(outcome ? LogLevel::info : LogLevel::warn,
                         outcome ? kit::text("adding ", count, count == 1 ? " node" : " nodes",
                                             " waiting to join (cluster.join: auto)")
                                 : "cannot add the nodes that are waiting to join: " + outcome.error().detail);
    };
    parts_.works.start(turn, port::WorkQueue::plan, std::move(work),
                       [this, begin, end](const port::Turn& later, const Result<void>& planned) {
                           if (parts_.members.self().stopping) return;
                           if (!planned) return end(later, planned);
                           parts_.propose(later, begin, Instant{}, end, {});
                       });
}

Result<void> RingMover::move_replicas(ledger::Agreed& state, TableId table, const Replication& replication) const {
    RingEdit edit;
    edit.replication.emplace_back(table, replication);
    auto wanted = plan_ring(state, edit, parts_.partitioner, parts_.replicators);
    if (!wanted) return wanted.error();
    return begin_move(state, *wanted);
}

MoveProgress RingMover::progress() const {
    MoveProgress out;
    const ledger::Agreed& state = agreed();
    if (!state.move.any()) return out;
    out.paused = state.move.paused;
    out.plan = state.move.plan;
    // Any node can compute the progress, by trying the next step on a copy of the metadata.
    ledger::Agreed next = state;
    const StepResult found = advance_moves(next, parts_.replicators, reports(), false);
    out.waits_for = found.waits_for;
    out.partitions = found.moving;
    out.joint = found.joint;
    return out;
}

}  // namespace ashlar::balance
