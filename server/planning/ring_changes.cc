#include "server/planning/ring_changes.h"

#include <algorithm>
#include <memory>
#include <numeric>
#include <utility>

#include "balance/cut_ring.h"
#include "kit/text.h"
#include "server/planning/copy_bytes.h"
#include "server/planning/imagined_nodes.h"
#include "server/planning/load_plan.h"
#include "server/planning/machine_risk.h"
#include "server/planning/plan_figures.h"
#include "server/planning/plan_risks.h"
#include "server/planning/rack_risk.h"

namespace ashlar::balance {
namespace {

constexpr std::size_t plans_remembered = 32;

/// Of nodes that do not exist: it shows what they would change, and cannot be begun.
bool is_imagined(const port::RingRequest& asked) {
    return asked.imagined_join + asked.imagined_leave != 0;
}

}  // namespace

Result<RingChanges::Draft> RingChanges::draft(const port::RingRequest& asked,
                                              const std::vector<MeasuredNode>& measured) const {
    if (agreed().ring.claims.empty())
        return fail(Code::unavailable, "this node has not joined a cluster yet: `ashlar status` shows why");
    auto edit = machines().edit_of(asked);
    if (!edit) return edit.error();
    if (is_imagined(asked))
        if (auto able = imagine(agreed().ring, asked.imagined_join, asked.imagined_leave, *edit); !able)
            return able.error();
    if (!edit->replicator.empty())
        if (auto able = agreement_.all_have(edit->replicator, measured); !able) return able.error();
    Draft out;
    const Replicator& replicator = parts_.replicators.of(agreed().replicator);
    out.loads = claim_loads({agreed().ring, replicator, widest_replication(agreed().tables)}, measured);
    out.disks = disks();
    // Who is to be relieved of large partitions must see each of them.
    out.spread = asked.balance ? DataSpread(agreed().ring, out.loads.copies)
                               : DataSpread::roughly(agreed().ring, out.loads.copies);
    if (!asked.balance && keeps_order(parts_.partitioner)) {
        const CutRing cut = cut_by_data(agreed().ring, measured);
        out.spread = DataSpread::exactly(cut.ring, cut.bytes);
        deal_by_data(*edit, cut);
        out.counted = std::accumulate(cut.bytes.begin(), cut.bytes.end(), std::uint64_t{0});
    }
    out.copies = copy_bytes({agreed().ring, agreed().tables, replicator}, out.spread, measured);
    out.edit = asked.balance ? balancing_edit(agreed().ring, out.loads, out.disks) : std::move(*edit);
    auto wanted = plan_ring(agreed(), out.edit, parts_.partitioner, parts_.replicators);
    // One that places nodes by chance makes many more claims of greater weights; one that halves ranges, some.
    if (!out.edit.weights.empty() && (!wanted || wanted->ring.claims.size() > 2 * agreed().ring.claims.size()))
        return fail(Code::unsupported,
                    "a disk is nearly full, but this partitioner cannot move individual partitions: increase the "
                    "capacity of the other nodes instead (`ashlar cluster plan --capacity NODE=WEIGHT`)");
    if (!wanted) return wanted.error();
    out.wanted = std::move(*wanted);
    out.tables = agreed().tables;
    for (const auto& [id, replication] : out.wanted.replication)
        std::ranges::find(out.tables, id, &port::Table::id)->replication = replication;
    return out;
}

PlacedTables RingChanges::now() const {
    return {agreed().ring, agreed().tables, parts_.replicators.of(agreed().replicator)};
}

PlacedTables RingChanges::then(const Draft& draft) const {
    return {draft.wanted.ring, draft.tables, parts_.replicators.of(draft.wanted.replicator)};
}

port::RingReport RingChanges::describe(const Draft& draft, bool balances) const {
    const PlacedTables now = this->now(), then = this->then(draft);
    port::RingReport out = figures(now, then, parts_.members.self().datacentre, draft.spread, draft.copies);
    out.epoch = agreed().epoch();
    out.plan = draft.wanted.plan;
    for (port::PlannedNode& node : out.nodes) {
        node.name = imagined_name(draft.edit, node.node);
        if (node.name.empty()) node.name = names_.name_of(node.node);
        node.machine = machines().machine_of(node.node);
    }
    std::ranges::sort(out.nodes, {}, &port::PlannedNode::name);
    estimate_bytes(out, draft.copies);
    if (!balances) return out;
    const Replication widest = widest_replication(agreed().tables);
    judge_balance(out, {now.ring, now.replicator, widest}, {then.ring, then.replicator, widest}, draft.loads,
                  draft.disks);
    out.hot_keys = hot_keys();
    for (const NodeId node : draft.loads.unknown)
        out.warnings.push_back(names_.name_of(node) +
                               " did not report its load, so the plan assumes the average of the other nodes");
    return out;
}

Result<port::RingReport> RingChanges::plan(const port::RingRequest& asked, const std::vector<MeasuredNode>& measured) {
    auto draft = this->draft(asked, measured);
    if (!draft) return draft.error();
    port::RingReport report = describe(*draft, asked.balance);
    const bool is_offer = report.no_gain.empty() && !is_imagined(asked);
    if (!is_offer) report.plan = 0;
    if (!report.no_gain.empty()) return report;
    const PlacedTables now = this->now(), then = this->then(*draft);
    if (auto safe = check_risks(report, now, then, asked.allow); !safe) {
        if (is_offer) return safe.error();
        report.warnings.push_back(safe.error().detail);
    }
    if (auto safe = check_rack_spread(now, then, asked.allow); !safe) {
        if (is_offer) return safe.error();
        report.warnings.push_back(safe.error().detail);
    }
    if (auto safe = check_machine_spread(now, then, asked.allow); !safe && is_offer) return safe.error();
    for (std::string& warning : machine_warnings(then, report)) report.warnings.push_back(std::move(warning));
    if (!is_offer) return report;
    if (auto able = check(draft->edit, draft->spread, asked.allow); !able) return able.error();
    for (std::string& warning : warnings_of(*draft)) report.warnings.push_back(std::move(warning));
    // It may still be looked at during an upgrade.
    if (auto able = agreement_.all_can_read(draft->edit); !able) report.warnings.push_back(able.error().detail);
    // Loads take memory, and are soon outdated: only the latest are kept.
    std::erase_if(planned_, [&](const Planned& known) {
        return known.plan == report.plan || (asked.balance && !known.edit.loads.empty());
    });
    planned_.push_back(Planned{report.plan, std::move(draft->edit), asked.allow});
    if (planned_.size() > plans_remembered) planned_.pop_front();
    return report;
}

DiskUse RingChanges::disk_of(NodeId node, const SharedDisks& shared) const {
    const wire::RosterEntry* entry = parts_.members.entry(node);
    if (entry == nullptr || entry->disk_free_bytes == 0) return {node, 0, 0};
    return {node, entry->data_bytes, entry->data_bytes + shared.free_bytes(*entry)};
}

std::vector<DiskUse> RingChanges::disks() const {
    std::vector<DiskUse> out;
    const SharedDisks shared(parts_.members);
    for (const Member& member : agreed().ring.members) out.push_back(disk_of(member.node, shared));
    return out;
}

/// Owners of the same partition name the same key.
std::vector<port::HotKeyReport> RingChanges::hot_keys() const {
    std::vector<port::HotKeyReport> out;
    for (const member::MemberStatus& seen : parts_.members.standings()) {
        const wire::HotKey& hot = seen.entry->hot_key;
        const auto table = std::ranges::find(agreed().tables, hot.table, &port::Table::id);
        if (table == agreed().tables.end() || seen.state == PeerState::down) continue;
        auto known = std::ranges::find_if(out, [&](const port::HotKeyReport& one) {
            return one.table == table->name && one.key == hot.key && one.cut == hot.cut;
        });
        if (known == out.end()) known = out.insert(out.end(), {table->name, hot.key, hot.cut, 0, 0, {}});
        known->share_milli = std::max(known->share_milli, hot.share_milli);
        known->load_milli = std::max(known->load_milli, hot.load_milli);
        known->nodes.push_back(seen.entry->name);
    }
    for (port::HotKeyReport& hot : out) std::ranges::sort(hot.nodes);
    return out;
}

/// What comes takes as much room as it does where it is now: about as much belongs to each share. But at first all of
/// it is in the log, as it was sent.
void RingChanges::estimate_bytes(port::RingReport& report, const CopyBytes& copies) const {
    constexpr std::uint64_t log_most = 128 << 20;
    std::uint64_t bytes = 0, shares = 0, one_copy = 0;
    for (const port::PlannedNode& node : report.nodes) {
        const wire::RosterEntry* entry = parts_.members.entry(node.node);
        if (entry == nullptr || node.held_now == 0 || entry->data_bytes == 0) continue;
        bytes += entry->data_bytes;
        shares += node.held_now;
    }
    for (const auto& [table, size] : copies) one_copy += size;
    const std::uint64_t by_share = shares == 0 ? 0 : bytes * 1000 / shares;  // x 1000
    std::uint64_t most = 0;
    const SharedDisks shared(parts_.members);
    for (port::PlannedNode& node : report.nodes) {
        const std::uint64_t stored = by_share * node.receives / 1000;
        node.receives_bytes = one_copy == 0 ? stored : part_of(one_copy, node.receives);
        report.moved_bytes += node.receives_bytes;
        most = std::max(most, node.receives_bytes);
        const DiskUse disk = disk_of(node.node, shared);
        if (disk.size == 0) continue;
        node.disk_bytes = disk.size;
        // What comes is there before what goes is dropped.
        node.disk_used_then = disk.used + std::max(stored, std::min(node.receives_bytes, log_most));
    }
    report.least_bytes = report.moved_bytes * 1000 / std::max<std::uint32_t>(report.moved_milli, 1);
    report.seconds = most / bytes_a_second + 10;
}

Result<void> RingChanges::check(const RingEdit& edit, const DataSpread& spread,
                                const std::vector<std::string>& allow) const {
    if (auto able = agreement_.enough_are_up(edit.dead, allow); !able) return able;
    std::vector<NodeId> incomplete;
    for (const Member& member : agreed().members()) {
        const wire::RosterEntry* entry = parts_.members.entry(member.node);
        if (entry != nullptr && entry->refilling_milli != 0) incomplete.push_back(member.node);
    }
    for (const NodeId node : edit.dead)
        if (parts_.members.state(node) != PeerState::down)
            return fail(Code::conflict, names_.name_of(node) + " is up again: run `ashlar cluster plan` without it");
    const auto lost = [&](AtStake what) {
        return lost_with(agreed(), parts_.replicators, spread, edit.dead, incomplete, what);
    };
    const std::string dead = names_.list_of(edit.dead);
    if (auto kept = check_loss(lost(AtStake::keys), dead, allow); !kept) return kept;
    return check_last_writes(lost(AtStake::last_writes), dead, allow);
}

/// What cannot be undone.
std::vector<std::string> RingChanges::warnings_of(const Draft& draft) const {
    std::vector<std::string> out;
    if (!draft.edit.dead.empty())
        out.push_back(kit::text(names_.list_of(draft.edit.dead),
                                " cannot rejoin after a force-removal, not even with `ashlar cluster cancel`: never "
                                "start a force-removed node with its old data directory"));
    std::uint64_t bytes = 0;
    for (const auto& [table, size] : draft.copies) bytes += size;
    if (draft.counted && *draft.counted < bytes / 2)
        out.push_back(
            "the key distribution has not been measured yet, so some nodes may receive far more data than others: run "
            "`ashlar repair` with all nodes in --admin, then plan again");
    if (draft.wanted.ring.members.size() == 2)
        out.push_back(
            "in a two-node cluster, both nodes must be up to change the ring or a table, and a lost node is not "
            "replaced automatically: add a third node soon");
    return out;
}

void RingChanges::change(const port::Turn& turn, const port::AdminRequest& request,
                         std::function<Result<void>(ledger::Agreed&)> edit, const Planned* planned) {
    const Planned begun = planned == nullptr ? Planned{} : *planned;
    if (auto able = agreement_.enough_are_up(begun.edit.dead, begun.allow); !able)
        return port::refuse(turn, request.ticket, able.error());
    ledger::Changes::Then then = [this, request, plan = begun.plan](const port::Turn& later,
                                                                    const Result<void>& outcome) {
        if (!outcome) return port::refuse(later, request.ticket, outcome.error());
        if (plan != 0) std::erase_if(planned_, [plan](const Planned& one) { return one.plan == plan; });
        tell(later, request, status());
    };
    guard_.audit().follow(turn, request, edit, then);
    parts_.propose(turn, std::move(edit), request.deadline, std::move(then), begun.edit.dead);
}

void RingChanges::commit(const port::Turn& turn, const port::AdminRequest& request, std::uint64_t plan) {
    const auto find = [this, plan] { return std::ranges::find(planned_, plan, &Planned::plan); };
    if (agreed().move.any() && agreed().move.plan == plan)
        return port::refuse(
            turn, request.ticket,
            fail(Code::conflict, "this plan has already been committed: `ashlar cluster status` shows the progress"));
    const auto known = find();
    if (known == planned_.end())
        return port::refuse(turn, request.ticket,
                            fail(Code::not_found,
                                 "this node does not know that plan: it keeps only its recent plans, and loses them "
                                 "when it restarts. Run `ashlar cluster plan` again"));
    if (auto able = agreement_.all_can_read(known->edit); !able)
        return port::refuse(turn, request.ticket, able.error());
    if (auto able = check(known->edit, {}, known->allow); !able)
        return port::refuse(turn, request.ticket, able.error());
    change(
        turn, request,
        [this, find, plan, may_overtake = agreement_.may_overtake(known->edit)](ledger::Agreed& state) {
            const auto planned = find();
            const Error outdated = fail(
                Code::conflict, "the cluster has changed since this plan was made: run `ashlar cluster plan` again");
            if (planned == planned_.end()) return Result<void>(outdated);
            auto wanted = plan_ring(state, planned->edit, parts_.partitioner, parts_.replicators);
            if (!wanted || wanted->plan != plan) return Result<void>(outdated);
            return begin_move(state, *wanted, may_overtake);
        },
        &*known);
}

void RingChanges::cancel(const port::Turn& turn, const port::AdminRequest& request) {
    change(turn, request, [this, may_overtake = agreement_.may_overtake({})](ledger::Agreed& state) -> Result<void> {
        auto back = plan_back(state, parts_.partitioner, parts_.replicators);
        if (!back) return back.error();
        return begin_move(state, *back, may_overtake);
    });
}

bool RingChanges::administer(const port::Turn& turn, const port::AdminRequest& request) {
    const auto* call = std::get_if<port::ChangeRing>(&request.call);
    if (call != nullptr) handle(turn, request, call->ring);
    return call != nullptr;
}

void RingChanges::handle(const port::Turn& turn, const port::AdminRequest& request, const port::RingRequest& asked) {
    using Action = port::RingRequest::Action;
    switch (asked.action) {
        case Action::status:
            return tell(turn, request, status());
        case Action::plan:
            if (asked.balance && agreed().move.any())
                return port::refuse(turn, request.ticket,
                                    fail(Code::conflict,
                                         "load cannot be measured during rebalancing: wait until `ashlar cluster "
                                         "status` shows that it has finished"));
            return survey_.ask(
                turn, [this, request, asked](const port::Turn& later, const std::vector<MeasuredNode>& measured) {
                    auto planned = plan(asked, measured);
                    if (!planned) return port::refuse(later, request.ticket, planned.error());
                    if (planned->plan != 0)
                        guard_.audit().asked(request.user, kit::text(port::ChangeRing{asked}.need().what, ", as plan ",
                                                                     kit::hex16(planned->plan)));
                    tell(later, request, std::move(*planned));
                });
        case Action::commit:
            return commit(turn, request, asked.plan);
        case Action::pause:
        case Action::resume:
            return change(turn, request,
                          [pause = asked.action == Action::pause](ledger::Agreed& state) -> Result<void> {
                              if (!state.move.any()) return fail(Code::conflict, "no rebalancing is in progress");
                              if (state.move.paused == pause)
                                  return fail(Code::conflict,
                                              pause ? "rebalancing is already paused" : "rebalancing is not paused");
                              state.move.paused = pause;
                              return {};
                          });
        case Action::cancel:
            return cancel(turn, request);
        case Action::note:
            if (auto kept = capacity_.keep(asked.note, turn.now.steady); !kept)
                return port::refuse(turn, request.ticket, kept.error());
            return tell(turn, request, status());
        case Action::advice:
            port::RingReport report = status();
            report.advice = capacity_.advice(asked.rules);
            return tell(turn, request, report);
    }
}

void RingChanges::tell(const port::Turn& turn, const port::AdminRequest& request, port::RingReport report) const {
    std::erase_if(report.hot_keys, [&](const port::HotKeyReport& hot) {
        return !guard_.allows(request.user, kit::right::read, access::table_named(agreed(), hot.table));
    });
    turn.effects.answer(request.ticket, std::move(report));
}

port::RingReport RingChanges::status() const {
    port::RingReport out;
    out.epoch = agreed().epoch();
    out.hot_keys = hot_keys();
    out.note = capacity_.note();
    const MoveProgress progress = mover_.progress();
    out.plan = progress.plan;
    out.partitions_moving = progress.partitions;
    out.partitions_joint = progress.joint;
    out.paused = progress.paused;
    out.waits_for = progress.waits_for;
    out.waiting = machines().words_for(names_.waiting());
    return out;
}

}  // namespace ashlar::balance
