#include "balance/ring_plan.h"

#include <algorithm>

#include "balance/cut_ring.h"
#include "balance/unserved_table.h"
#include "kit/bytes.h"
#include "kit/hash.h"
#include "kit/invariant.h"
#include "kit/machine_word.h"
#include "kit/text.h"
#include "ledger/agreed_machines.h"
#include "port/machine.h"
#include "ring/rack_plan.h"
#include "tables/list_preparation.h"

namespace ashlar::balance {
namespace {

/// Names a node for error messages by its ID, because the cluster metadata does not contain node names.
std::string called(NodeId node) {
    return "node " + kit::hex16(node.value);
}

Result<std::vector<Member>> members_after(const ledger::Agreed& state, const RingEdit& edit) {
    std::vector<Member> members = state.ring.members;
    const auto find = [&members](NodeId node) { return std::ranges::find(members, node, &Member::node); };
    for (const std::vector<NodeId>* gone : {&edit.leave, &edit.dead}) {
        for (const NodeId node : *gone) {
            const auto at = find(node);
            // A node that is already leaving can still be force-removed.
            if (at == members.end() && gone == &edit.dead && state.member(node) != nullptr) continue;
            if (at == members.end()) return fail(Code::invalid_request, called(node) + " is not in the target ring");
            members.erase(at);
        }
    }
    for (const auto& [old, now] : edit.replace) {
        const auto at = find(old);
        if (at == members.end()) return fail(Code::invalid_request, called(old) + " is not in the target ring");
        *at = now;
    }
    for (const Member& changed : edit.change) {
        const auto at = find(changed.node);
        if (at == members.end())
            return fail(Code::invalid_request, called(changed.node) + " is not in the target ring");
        *at = changed;
    }
    for (const Member& member : edit.join) {
        if (state.member(member.node) != nullptr)
            return fail(Code::invalid_request, called(member.node) + " is already a cluster member");
        members.push_back(member);
    }
    std::ranges::sort(members, {}, &Member::node);
    return members;
}

std::uint32_t count_of(const Replication& replication) {
    std::uint32_t count = replication.per_datacentre.empty() ? replication.replicas : 0;
    for (const auto& [datacentre, replicas] : replication.per_datacentre) count += replicas;
    return count;
}

}  // namespace

std::shared_ptr<const ring::PreferenceLists> PlacedTables::lists(const Replication& replication) const {
    for (const auto& one : known)
        if (one->replication() == replication) return one;
    return known.emplace_back(ring::PreferenceLists::of(replicator, ring, replication));
}

std::vector<std::shared_ptr<const ring::PreferenceLists>> served_lists(const ledger::Agreed& state,
                                                                       const ring::Replicators& replicators) {
    std::vector<std::shared_ptr<const ring::PreferenceLists>> out;
    const std::shared_ptr<const Ring> ring = tables::topology_of(state, replicators)->layouts().back();
    for (const port::Table& table : state.tables)
        if (std::ranges::count(out, table.replication, &ring::PreferenceLists::replication) == 0)
            out.push_back(replicators.lists(state.replicator, ring, table.replication));
    return out;
}

std::uint64_t plan_number(const ledger::Agreed& state, const WantedRing& wanted) {
    // The plan's ID ignores the epoch and the progress of a running rebalancing, which change every second.
    ledger::Agreed now = state;
    now.move = {};
    now.ring.epoch.value = 1;
    now.stamp = 0;
    now.machines.clear();
    ledger::Agreed next = now;
    next.ring = wanted.ring;
    next.ring.epoch.value = 1;
    next.replicator = wanted.replicator;
    for (const auto& [id, replication] : wanted.replication)
        for (port::Table& table : next.tables)
            if (table.id == id) table.replication = replication;
    // The metadata before the change is hashed too, because the same target from a different ring is a different plan.
    Bytes bytes = ledger::encode_agreed(now);
    bytes += ledger::encode_agreed(next);
    kit::Writer out(bytes);
    for (const NodeId node : wanted.dead) out.u64(node.value);
    return kit::hash64(bytes) | 1;
}

bool is_up_to_date(const ledger::Agreed& state, const RingEdit& edit, const WantedRing& wanted) {
    return members_after(state, edit) && plan_number(state, wanted) == wanted.plan;
}

Result<void> check_machine_places(std::span<const Member> members, const std::vector<std::string>& machines) {
    for (const std::string& name : machines) {
        const std::uint32_t number = port::machine_number(name);
        const Member* first = nullptr;
        for (const Member& member : members) {
            if (member.machine != number) continue;
            if (first == nullptr) first = &member;
            if (member.datacentre == first->datacentre && member.rack == first->rack) continue;
            return fail(
                Code::invalid_request,
                kit::text("the nodes of machine ", name, " would be in both ", first->datacentre, "/", first->rack,
                          " and ", member.datacentre, "/", member.rack,
                          ". If they run on different machines, give each machine its own node.machine. Otherwise, "
                          "correct node.rack on the new nodes, or move the existing nodes with --rack ",
                          kit::machine_word(name), "=RACK"));
        }
    }
    return {};
}

std::uint32_t neighbours_of(const std::vector<port::Table>& tables) {
    return std::max(count_of(widest_replication(tables)), 1u);
}

Replication widest_replication(const std::vector<port::Table>& tables) {
    const auto widest =
        std::ranges::max_element(tables, {}, [](const port::Table& table) { return count_of(table.replication); });
    return widest == tables.end() ? Replication{} : widest->replication;
}

namespace {

/// Returns the name of the replicator after the edit, which is empty if nodes use their configured one.
Result<std::string> replicator_after(const ledger::Agreed& state, const RingEdit& edit,
                                     const ring::Replicators& replicators) {
    if (edit.replicator.empty()) return state.replicator;
    if (replicators.find(edit.replicator) == nullptr)
        return fail(Code::not_found, "this node has not loaded the replicator " + edit.replicator);
    if (edit.replicator == replicators.name_of(state.replicator))
        return fail(Code::invalid_request, kit::text("the cluster already uses the replicator ", edit.replicator));
    return edit.replicator;
}

/// Whether the edit does nothing but replace members with others of the same place and capacity.
bool only_replaces(const Ring& ring, const RingEdit& edit) {
    const auto is_equivalent = [&ring](const std::pair<NodeId, Member>& pair) {
        const Member* old = ring.member(pair.first);
        return old != nullptr && old->datacentre == pair.second.datacentre && old->rack == pair.second.rack &&
               old->capacity == pair.second.capacity;
    };
    return !edit.replace.empty() && std::ranges::all_of(edit.replace, is_equivalent) && edit.join.empty() &&
           edit.leave.empty() && edit.dead.empty() && edit.change.empty() && edit.replication.empty() &&
           edit.replicator.empty();
}

/// Returns the ring in which each new member of `edit.replace` owns the partitions of the old one. It also has the old
/// one's capacity, so that the partitioner notices if its own differs.
Ring with_replacements(Ring ring, const RingEdit& edit) {
    for (const auto& [old, now] : edit.replace) {
        for (Member& member : ring.members)
            if (member.node == old) member = {now.node, now.datacentre, now.rack, member.capacity, now.machine};
        for (Claim& claim : ring.claims)
            if (claim.owner == old) claim.owner = now.node;
    }
    std::ranges::sort(ring.members, {}, &Member::node);
    return ring;
}

/// Assigns the partitions of `current` to the members that remain after the edit.
Result<Ring> assign_partitions(const Ring& current, const RingEdit& edit, std::vector<Member> members,
                               const std::vector<port::Table>& tables, const Partitioner& partitioner,
                               const Replicator& replicator) {
    Ring ring = with_replacements(current, edit);
    // The partitioner would also even out the ring, which moves other data and can undo a balancing plan.
    if (only_replaces(current, edit)) {
        ++ring.epoch.value;
        return ring;
    }
    add_cuts(ring, edit.cuts);
    for (const auto& [node, weight] : edit.weights)
        for (Member& member : members)
            if (member.node == node) member.capacity = weight;
    PlanRequest request;
    request.members = members;
    request.current = &ring;
    request.loads = edit.loads;
    request.replicas = neighbours_of(tables);
    // The edit has weights only if it is meant to relieve a full disk. That takes priority over spreading the replicas
    // across racks, so the partitioner is then called directly.
    return edit.weights.empty() ? ring::plan_over_racks(partitioner, replicator, widest_replication(tables), request)
                                : partitioner.plan(request);
}

}  // namespace

Result<WantedRing> plan_ring(const ledger::Agreed& state, const RingEdit& edit, const Partitioner& partitioner,
                             const ring::Replicators& replicators) {
    auto members = members_after(state, edit);
    if (!members) return members.error();
    if (auto whole = check_machine_places(*members, edit.machines); !whole) return whole.error();
    auto named = replicator_after(state, edit, replicators);
    if (!named) return named.error();
    const Replicator& replicator = replicators.of(*named);
    std::vector<port::Table> tables = state.tables;
    for (const auto& [id, replication] : edit.replication) {
        if (auto good = replicator.check(replication); !good) return good.error();
        const auto table = std::ranges::find(tables, id, &port::Table::id);
        if (table == tables.end()) return fail(Code::not_found, kit::text("there is no table ", id.value));
        table->replication = replication;
    }
    auto ring = assign_partitions(state.ring, edit, *members, tables, partitioner, replicator);
    if (!ring) return ring.error();
    ring->members = std::move(*members);
    if (*named != state.replicator)
        if (auto unserved = unserved_then({state.ring, state.tables, replicators.of(state.replicator)},
                                          {*ring, tables, replicator}))
            return fail(Code::invalid_request,
                        kit::text("table '", unserved->name, "' could not be served with ", *named, ": ", unserved->why,
                                  ". Alter the table first (`ashlar table alter`)"));
    WantedRing out{std::move(*ring), edit.replication, edit.dead, 0, std::move(*named), replicators.name_of("")};
    out.machines = edit.machines;
    std::ranges::sort(out.dead);
    // Plans have odd IDs, which keeps them distinct from the even IDs of cancellations (ring_cancel.cc).
    out.plan = plan_number(state, out);
    return out;
}

namespace {

/// Drops the earlier rings that no partition uses or is moving to. `steps` is the epoch in which a partition last
/// advanced. If that was after a dropped ring was planned, the ring's members may have received writes and hold hints,
/// so they are added to `move.leaving`.
void drop_unused(port::RingMove& move, Epoch steps) {
    for (std::size_t at = move.former.size(); at-- > 0;) {
        const auto uses = [at](const port::RingSpan& span) { return span.layout == at || span.towards == at; };
        if (std::ranges::any_of(move.spans, uses)) continue;
        const Ring& ring = move.former[at].ring;
        if (steps > ring.epoch) move.leaving.insert(move.leaving.end(), ring.members.begin(), ring.members.end());
        move.former.erase(move.former.begin() + static_cast<std::ptrdiff_t>(at));
        for (port::RingSpan& span : move.spans) {
            if (span.layout > at) --span.layout;
            if (span.towards > at && span.towards != port::RingSpan::wanted) --span.towards;
        }
    }
}

/// Keeps in `move.leaving` only the nodes that are in no remaining ring and were not force-removed.
void keep_leaving(port::RingMove& move, const Ring& wanted) {
    std::erase_if(move.leaving, [&](const Member& member) {
        const auto has = [&](const port::FormerRing& former) { return former.ring.member(member.node) != nullptr; };
        return wanted.member(member.node) != nullptr || std::ranges::any_of(move.former, has) ||
               std::ranges::binary_search(move.dead, member.node);
    });
    ledger::keep_first_of_each(move.leaving);
}

/// Records a table's replication settings in each earlier ring that lacks them. Call it before the settings change.
void remember_replication(port::RingMove& move, const port::Table& table) {
    for (port::FormerRing& former : move.former) {
        const auto at =
            std::ranges::lower_bound(former.replication, table.id, {}, &std::pair<TableId, Replication>::first);
        if (at == former.replication.end() || at->first != table.id)
            former.replication.emplace(at, table.id, table.replication);
    }
}

/// Records the name of the configured replicator in rings that name none, since the configuration may change later.
void name_replicators(ledger::Agreed& state, const std::string& usual) {
    if (!state.replicator.empty()) return;
    state.replicator = usual;
    for (port::FormerRing& former : state.move.former) former.replicator = usual;
}

/// Updates a moving range when a new plan replaces its target ring. `overtaken` is the index of the replaced ring in
/// RingMove::former, and `gives_up` is true if the new plan force-removes a node.
void overtake(port::RingSpan& span, std::uint32_t overtaken, bool gives_up) {
    const bool was_read_there = span.stage == port::MoveStage::switched || span.towards != port::RingSpan::wanted;
    if (!was_read_there && !gives_up) {
        span.stage = port::MoveStage::stable;
        return;
    }
    if (span.towards == port::RingSpan::wanted) span.towards = overtaken;
    // After a force-removal, a write may survive on only one old or new replica, so they must be compared again.
    if (gives_up) span.stage = port::MoveStage::joint;
}

/// Returns, for each range, the ring whose replicas serve its reads. A ring is identified by its epoch, because its
/// index can change. With `undoes_switches`, ranges that already read from new replicas report their old ring.
std::vector<Epoch> rings_being_read(const ledger::Agreed& state, bool undoes_switches) {
    const port::RingMove& move = state.move;
    std::vector<Epoch> out;
    for (const port::RingSpan& span : move.spans) {
        const bool is_switched = span.stage == port::MoveStage::switched && !undoes_switches;
        const std::size_t layout = is_switched ? move.next_of(span) : span.layout;
        out.push_back(layout < move.former.size() ? move.former[layout].ring.epoch : state.ring.epoch);
    }
    return out;
}

}  // namespace

Result<void> begin_move(ledger::Agreed& state, const WantedRing& wanted) {
    port::RingMove& move = state.move;
    if (move.plan == wanted.plan && wanted.plan != 0)
        return fail(Code::conflict, "this plan has already been committed: `ashlar cluster status` shows the progress");
    if (!wanted.replicator.empty()) name_replicators(state, wanted.usual_replicator);
    if (!move.any()) move.spans = {port::RingSpan{}};
    // A force-removal sends reads back to the old replicas until the surviving replicas have been compared again.
    const std::vector<Epoch> read_before = rings_being_read(state, !wanted.dead.empty());
    const Epoch next{state.epoch().value + 1};
    const auto overtaken = static_cast<std::uint32_t>(move.former.size());
    move.former.push_back(port::FormerRing{state.ring, {}, state.replicator});
    Epoch steps;
    for (port::RingSpan& span : move.spans) {
        steps = std::max(steps, span.term);
        span.term = next;
        if (span.stage != port::MoveStage::stable) overtake(span, overtaken, !wanted.dead.empty());
    }
    drop_unused(move, steps);
    // Only a force-removal may add the last ring, because the rebalancing cannot catch up while a dead node is in it.
    const bool leaves_room = wanted.dead.empty() && move.former.size() > overtaken;
    const std::size_t former_max = port::RingMove::former_max - (leaves_room ? 1 : 0);
    if (move.former.size() > former_max)
        return fail(Code::conflict,
                    kit::text("partitions are still moving from ", move.former.size() - 1,
                              " earlier rings: wait for rebalancing to catch up (`ashlar cluster status`). If it "
                              "waits for a dead node that cannot be force-removed, start an empty node with the same "
                              "name"));
    for (const auto& [id, replication] : wanted.replication) {
        const auto table = std::ranges::find(state.tables, id, &port::Table::id);
        if (table == state.tables.end()) return fail(Code::not_found, kit::text("there is no table ", id.value));
        remember_replication(move, *table);
        table->replication = replication;
    }
    for (const NodeId node : wanted.dead)
        if (!std::ranges::binary_search(move.dead, node))
            move.dead.insert(std::ranges::upper_bound(move.dead, node), node);
    keep_leaving(move, wanted.ring);
    move.plan = wanted.plan;
    state.ring = wanted.ring;
    state.ring.epoch = next;
    kit::invariant(rings_being_read(state, false) == read_before,
                   "a plan hands no partition to other owners before its data has moved");
    state.replicator = wanted.replicator;
    ledger::name_machines(state, wanted.machines);
    port::join_spans(move);
    const std::size_t bytes = ledger::encode_agreed(state).size();
    if (bytes > ledger::agreed_bytes_max)
        return fail(
            Code::invalid_request,
            kit::text("the cluster metadata would grow to ", bytes, " bytes during rebalancing, over the limit of ",
                      ledger::agreed_bytes_max, ": wait for running plans to finish, or change fewer nodes at once"));
    return {};
}

}  // namespace ashlar::balance
