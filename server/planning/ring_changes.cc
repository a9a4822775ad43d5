#include "server/planning/ring_changes.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "balance/unserved_table.h"
#include "base/work_of.h"
#include "consensus/recovery.h"
#include "kit/joined.h"
#include "kit/text.h"
#include "server/planning/imagined_nodes.h"
#include "server/planning/lost_majority.h"
#include "server/planning/plan_risks.h"
#include "server/planning/ring_cancel.h"

namespace ashlar::server {
namespace {

constexpr std::size_t plans_remembered = 32;
/// Limits the plans that wait for the worker thread, because each holds a copy of the cluster metadata.
constexpr std::size_t drafts_max = 32;

/// Names the members that pass the test, followed by the singular or the plural ending. It is empty if there are none.
template <class Test>
std::string members_text(const ledger::Agreed& state, const member::Members& members, const char* singular,
                         const char* plural, const Test& test) {
    std::vector<std::string> names;
    for (const Member& member : state.members())
        if (members.state(member.node) != PeerState::down && test(*members.entry(member.node)))
            names.push_back(members.entry(member.node)->name);
    if (names.empty()) return {};
    std::ranges::sort(names);
    return kit::joined(names) + (names.size() == 1 ? singular : plural);
}

/// Names the members whose disks hang, because they can store neither a cluster change nor the data of a rebalancing.
std::string hung_disks_text(const ledger::Agreed& state, const member::Members& members) {
    return members_text(state, members, " has a disk that hangs", " have disks that hang",
                        [](const wire::RosterEntry& entry) { return entry.has(wire::Alarm::disk_hangs); });
}

/// Names the members that have no room for the data that they must receive. A full disk does not hinder a sender.
std::string full_disks_text(const ledger::Agreed& state, const member::Members& members) {
    return members_text(state, members, " cannot receive its data because its disk is full",
                        " cannot receive their data because their disks are full", [](const wire::RosterEntry& entry) {
                            return entry.has(wire::Alarm::disk_full) && balance::cannot_receive(entry);
                        });
}

}  // namespace

Result<PlanInputs> RingChanges::inputs_of(const RingRequest& asked,
                                          const std::vector<balance::MeasuredNode>& measured) const {
    if (agreed().ring.claims.empty())
        return fail(Code::unavailable, "this node has not joined a cluster yet: `ashlar status` shows why");
    auto edit = machines().edit_of(asked);
    if (!edit) return edit.error();
    if (is_imagined(asked))
        if (auto able = imagine(agreed().ring, asked.imagined_join, asked.imagined_leave, *edit); !able)
            return able.error();
    if (!edit->replicator.empty())
        if (auto able = agreement_.all_have(edit->replicator, measured); !able) return able.error();
    auto nodes = snapshots(*edit);
    return PlanInputs{asked,
                      std::move(*edit),
                      agreed(),
                      balance::served_lists(agreed(), parts_.replicators),
                      measured,
                      std::move(nodes),
                      parts_.members.self().datacentre,
                      transfer_rate(parts_.members.standings())};
}

std::map<NodeId, NodeSnapshot> RingChanges::snapshots(const balance::RingEdit& edit) const {
    std::map<NodeId, NodeSnapshot> out;
    const SharedDisks shared(parts_.members);
    const auto add = [&](NodeId node) {
        NodeSnapshot& snapshot = out[node];
        snapshot.name = imagined_name(edit, node);
        if (snapshot.name.empty()) snapshot.name = names_.name_of(node);
        snapshot.machine = machines().machine_of(node);
        snapshot.disk.node = node;
        snapshot.is_down = imagined_name(edit, node).empty() && parts_.members.state(node) == PeerState::down;
        const wire::RosterEntry* entry = parts_.members.entry(node);
        if (entry == nullptr) return;
        snapshot.data_bytes = entry->data_bytes;
        if (entry->reports_free_space())
            snapshot.disk = {node, entry->data_bytes, entry->data_bytes + shared.free_bytes(*entry)};
    };
    for (const Member& member : agreed().members()) add(member.node);
    for (const Member& member : edit.join) add(member.node);
    for (const auto& [old, member] : edit.replace) add(member.node);
    return out;
}

void RingChanges::plan(const port::Turn& turn, const port::AdminRequest& request, RingRequest asked,
                       const std::vector<balance::MeasuredNode>& measured) {
    if (drafting_ >= drafts_max)
        return port::refuse(
            turn, request.ticket,
            fail(Code::overloaded, kit::text("this node is already computing ", drafting_, " plans: try again later")));
    auto inputs = inputs_of(asked, measured);
    if (!inputs) return port::refuse(turn, request.ticket, inputs.error());
    inputs->asked.allow = asked.allow = accepted_risks(agreed(), inputs->edit.dead, asked.allow);
    const auto draft = std::make_shared<PlanDraft>();
    auto work = base::work_of([inputs = std::move(*inputs), &partitioner = parts_.partitioner,
                               replicators = parts_.replicators, draft]() -> Result<void> {
        auto made = draft_plan(inputs, partitioner, replicators);
        if (!made) return made.error();
        *draft = std::move(*made);
        return {};
    });
    ++drafting_;
    parts_.works.start(turn, port::WorkQueue::plan, std::move(work),
                       [this, request, asked, draft](const port::Turn& later, const Result<void>& drafted) {
                           --drafting_;
                           const Result<void> offered = drafted ? offer(*draft, asked) : drafted;
                           if (!offered) return port::refuse(later, request.ticket, offered.error());
                           if (const std::uint64_t plan = draft->report.plan; plan != 0)
                               guard_.audit().asked(request.user, kit::text(ChangeRing{asked}.need().what, ", as plan ",
                                                                            kit::hex16(plan)));
                           send_report(later, request, std::move(draft->report));
                       });
}

Result<void> RingChanges::offer(PlanDraft& draft, const RingRequest& asked) {
    RingReport& report = draft.report;
    if (asked.balance) report.hot_keys = hot_keys();
    if (report.plan == 0) return {};
    if (auto able = check(draft.edit, draft.spread, asked.allow); !able) return able;
    for (std::string& warning : warnings_of(draft)) report.warnings.push_back(std::move(warning));
    // Keep only the latest balancing plan, because its load measurements take memory and soon become outdated.
    std::erase_if(planned_, [&](const Planned& known) {
        return known.plan == report.plan || (asked.balance && !known.edit.loads.empty());
    });
    planned_.push_back(Planned{report.plan, std::move(draft.edit), asked.allow,
                               std::make_shared<const balance::WantedRing>(std::move(draft.wanted))});
    if (planned_.size() > plans_remembered) planned_.pop_front();
    return {};
}

/// Collects the members' hot keys, merging the reports of replicas that name the same key.
std::vector<HotKeyReport> RingChanges::hot_keys() const {
    std::vector<HotKeyReport> out;
    for (const member::MemberStatus& seen : parts_.members.standings()) {
        const wire::HotKey& hot = seen.entry->hot_key;
        const auto table = std::ranges::find(agreed().tables, hot.table, &port::Table::id);
        if (table == agreed().tables.end() || seen.state == PeerState::down) continue;
        auto known = std::ranges::find_if(out, [&](const HotKeyReport& one) {
            return one.table == table->name && one.key == hot.key && one.cut == hot.cut;
        });
        if (known == out.end()) known = out.insert(out.end(), {table->name, hot.key, hot.cut, 0, 0, {}});
        known->share_milli = std::max(known->share_milli, hot.share_milli);
        known->load_milli = std::max(known->load_milli, hot.load_milli);
        known->nodes.push_back(seen.entry->name);
    }
    for (HotKeyReport& hot : out) std::ranges::sort(hot.nodes);
    return out;
}

std::vector<LostKeys> RingChanges::lost_keys(const balance::RingEdit& edit, const DataSpread& spread,
                                             AtStake what) const {
    std::vector<NodeId> incomplete;
    for (const Member& member : agreed().members()) {
        const wire::RosterEntry* entry = parts_.members.entry(member.node);
        if (entry != nullptr && entry->refilling_milli != 0) incomplete.push_back(member.node);
    }
    return lost_with(agreed(), parts_.replicators, spread, edit.dead, incomplete, what,
                     [this](const port::Table& table) { return catalogue_.is_serial(table); });
}

Result<void> RingChanges::check(const balance::RingEdit& edit, const DataSpread& spread,
                                const std::vector<std::string>& allow) const {
    if (auto able = agreement_.enough_are_up(edit.dead, allow); !able) return able;
    for (const NodeId node : edit.dead)
        if (parts_.members.state(node) != PeerState::down)
            return fail(Code::conflict, names_.name_of(node) + " is up again: run `ashlar cluster plan` without it");
    const std::string dead = names_.list_of(edit.dead);
    if (auto kept = check_loss(lost_keys(edit, spread, AtStake::keys), dead, allow); !kept) return kept;
    return check_last_writes(lost_keys(edit, spread, AtStake::last_writes), dead, allow);
}

/// Returns the plan's warnings about irreversible effects and about conditions that would delay it.
std::vector<std::string> RingChanges::warnings_of(const PlanDraft& draft) const {
    std::vector<std::string> out;
    const bool is_recovery = consensus::leaves_no_majority(agreed().voters(), draft.edit.dead);
    if (is_recovery) {
        out = lost_data_warnings(lost_keys(draft.edit, draft.spread, AtStake::keys),
                                 lost_keys(draft.edit, draft.spread, AtStake::last_writes));
        out.push_back(lost_changes_warning(agreed(), parts_.members, draft.edit.dead));
    }
    if (std::string mirrored = mirrored_tables_warning(agreed()); !draft.edit.dead.empty() && !mirrored.empty())
        out.push_back(std::move(mirrored));
    if (const std::string hung = hung_disks_text(agreed(), parts_.members); !hung.empty())
        out.push_back(hung + ", and the change cannot finish until that is fixed");
    if (agreed().move.paused && !draft.edit.dead.empty())
        out.push_back(is_recovery ? "rebalancing is paused, and this plan resumes it"
                                  : "rebalancing is paused, so the lost replicas are not rebuilt until you run `ashlar "
                                    "cluster resume`");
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
        if (!outcome) {
            Error error = outcome.error();
            if (const std::string hung = hung_disks_text(agreed(), parts_.members); !hung.empty())
                error.detail += " (" + hung + ")";
            return port::refuse(later, request.ticket, std::move(error));
        }
        if (plan != 0) std::erase_if(planned_, [plan](const Planned& one) { return one.plan == plan; });
        send_report(later, request, status());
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
    if (auto able = check(known->edit, {}, known->allow); !able)
        return port::refuse(turn, request.ticket, able.error());
    change(
        turn, request,
        [this, find](ledger::Agreed& state) {
            const auto planned = find();
            const Error outdated = fail(
                Code::conflict, "the cluster has changed since this plan was made: run `ashlar cluster plan` again");
            if (planned == planned_.end()) return Result<void>(outdated);
            // After the loss of a majority, `state` may include a change that Paxos had accepted but not decided, and
            // that the plan therefore never saw. That change does not make the plan outdated unless it altered the
            // ring.
            const bool is_undecided = state.epoch() > agreed().epoch() && state.ring.members == agreed().ring.members &&
                                      state.replicator == agreed().replicator;
            if (!balance::is_up_to_date(is_undecided ? agreed() : state, planned->edit, *planned->wanted))
                return Result<void>(outdated);
            return balance::begin_move(state, *planned->wanted);
        },
        &*known);
}

void RingChanges::cancel(const port::Turn& turn, const port::AdminRequest& request) {
    change(turn, request, [this](ledger::Agreed& state) -> Result<void> {
        auto back = plan_back(state, parts_.partitioner, parts_.replicators);
        if (!back) return back.error();
        return balance::begin_move(state, *back);
    });
}

bool RingChanges::administer(const port::Turn& turn, const port::AdminRequest& request) {
    const auto* call = request.call.as<ChangeRing>();
    if (call != nullptr) handle(turn, request, call->ring);
    return call != nullptr;
}

void RingChanges::handle(const port::Turn& turn, const port::AdminRequest& request, const RingRequest& asked) {
    using Action = RingRequest::Action;
    switch (asked.action) {
        case Action::status:
            return send_report(turn, request, status());
        case Action::plan:
            if (asked.balance && agreed().move.any())
                return port::refuse(turn, request.ticket,
                                    fail(Code::conflict,
                                         "load cannot be measured during rebalancing: wait until `ashlar cluster "
                                         "status` shows that it has finished"));
            return survey_.ask(turn, [this, request, asked](const port::Turn& later,
                                                            const std::vector<balance::MeasuredNode>& measured) {
                plan(later, request, asked, measured);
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
            return send_report(turn, request, status());
        case Action::targets:
            capacity_.follow(asked.autoscaler, asked.rules.value_or(CapacityRules{}), turn.now.steady,
                             asked.note.lasts);
            return send_report(turn, request, status());
        case Action::claims:
            if (auto kept = claims_.replace(asked.autoscaler, asked.claims, turn.now.steady); !kept)
                return port::refuse(turn, request.ticket, kept.error());
            [[fallthrough]];
        case Action::advice:
            RingReport report = status();
            if (asked.action == Action::advice)
                report.advice = capacity_.advice(asked.rules.value_or(capacity_.rules_in_use()));
            report.claims = claims_.of_others(asked.autoscaler, turn.now.steady);
            report.force_removed = removals_.machines();
            return send_report(turn, request, report);
    }
}

void RingChanges::send_report(const port::Turn& turn, const port::AdminRequest& request, RingReport report) const {
    std::erase_if(report.hot_keys, [&](const HotKeyReport& hot) {
        return !guard_.allows(request.user, kit::right::read, access::table_named(agreed(), hot.table));
    });
    turn.effects.answer(request.ticket, std::move(report));
}

void RingChanges::decided(const port::Turn&, const ledger::Agreed& before, const ledger::Agreed& now) {
    if (claims_.empty()) return;
    for (const Member& member : now.ring.members)
        if (before.member(member.node) == nullptr) claims_.end_requests(machine_or_node_name(now, names_, member.node));
}

void RingChanges::pump(const port::Turn& turn) {
    if (turn.now.steady < observed_at_ + milliseconds(500)) return;
    observed_at_ = turn.now.steady;
    observe_rebalancing();
    rebuilds_.observe(observed_at_);
}

void RingChanges::observe_rebalancing() {
    const port::RingMove& move = agreed().move;
    const bool is_moving = move.any() && !move.paused;
    if (std::exchange(estimated_plan_, move.plan) != move.plan || !is_moving) estimate_.reset();
    if (!is_moving) return;
    for (const Member& member : agreed().ring.members) {
        const wire::RosterEntry* entry = parts_.members.entry(member.node);
        if (entry == nullptr) continue;
        const std::uint32_t left_milli = entry->filling_milli + entry->refilling_milli;
        // Give no estimate while a node that must receive data is down or cannot store it.
        if ((left_milli != 0 && parts_.members.state(member.node) == PeerState::down) ||
            balance::cannot_receive(*entry))
            return estimate_.reset();
        estimate_.observe(observed_at_, member.node, left_milli);
    }
}

/// The estimate follows the progress of the rebalancing. Until there is some, it rests on the rate of earlier ones.
void RingChanges::estimate_time_left(RingReport& report) const {
    const TransferRate rate = transfer_rate(parts_.members.standings());
    if (rate.is_measured) report.measured_bytes_per_second = rate.bytes_per_second;
    if (report.partitions_moving == 0 || report.paused) return;
    report.seconds = estimate_.seconds_left(observed_at_);
    if (report.seconds != 0 || estimate_.most_left_milli() == 0 || mover_.is_held_up()) return;
    std::uint64_t stored = 0;
    for (const Member& member : agreed().members())
        if (const wire::RosterEntry* entry = parts_.members.entry(member.node)) stored += entry->data_bytes;
    const std::uint32_t copies = balance::neighbours_of(agreed().tables);
    estimate_duration(report, part_of(stored / copies, estimate_.most_left_milli() * 1000), rate);
}

RingReport RingChanges::status() const {
    RingReport out;
    out.epoch = agreed().epoch();
    out.hot_keys = hot_keys();
    out.note = capacity_.note();
    const balance::MoveProgress progress = mover_.progress();
    out.plan = progress.plan;
    out.partitions_moving = progress.partitions;
    out.partitions_joint = progress.joint;
    out.paused = progress.paused;
    estimate_time_left(out);
    out.waits_for = progress.waits_for;
    // Name failing disks first, because the node that the rebalancing waits for may itself be waiting for one of them.
    if (agreed().move.any())
        for (const std::string& disks :
             {full_disks_text(agreed(), parts_.members), hung_disks_text(agreed(), parts_.members)})
            if (!disks.empty()) out.waits_for = disks + (out.waits_for.empty() ? "" : "; " + out.waits_for);
    out.warnings = rebuilds_.describe(observed_at_);
    for (const std::string& table : balance::unplaced_tables(agreed(), parts_.replicators))
        out.warnings.push_back(
            kit::text("table '", table, "' has no replicas in the new ring: ", balance::unplaced_table_advice(table)));
    out.waiting = machines().words_for(names_.waiting());
    return out;
}

}  // namespace ashlar::server
