#include "server/planning/ring_cancel.h"

#include <algorithm>

#include "balance/unserved_table.h"
#include "kit/text.h"
#include "ring/rack_plan.h"

namespace ashlar::server {
namespace {

using Replications = std::vector<std::pair<TableId, Replication>>;

/// Returns the tables whose replication has changed since the rebalancing began, each with its earlier replication.
Replications altered_since(const ledger::Agreed& state) {
    Replications out;
    for (const auto& [id, replication] : state.move.former.front().replication) {
        const auto table = std::ranges::find(state.tables, id, &port::Table::id);
        if (table != state.tables.end() && table->replication != replication) out.emplace_back(id, replication);
    }
    return out;
}

const std::string& table_name(const ledger::Agreed& state, TableId id) {
    return std::ranges::find(state.tables, id, &port::Table::id)->name;
}

std::vector<port::Table> with(const ledger::Agreed& state, const Replications& replications) {
    std::vector<port::Table> out = state.tables;
    for (const auto& [id, replication] : replications)
        std::ranges::find(out, id, &port::Table::id)->replication = replication;
    return out;
}

/// Returns the ring from before the rebalancing began. That ring is planned afresh only if nodes were force-removed or
/// the number of replicas has changed.
Result<Ring> ring_back(const ledger::Agreed& state, const std::vector<port::Table>& tables,
                       const Partitioner& partitioner, const Replicator& replicator) {
    const Ring& first = state.move.former.front().ring;
    std::vector<Member> members = first.members;
    std::erase_if(members,
                  [&](const Member& member) { return std::ranges::binary_search(state.move.dead, member.node); });
    const bool is_as_before =
        members.size() == first.members.size() &&
        balance::neighbours_of(tables) == balance::neighbours_of(with(state, altered_since(state)));
    if (is_as_before) return first;
    PlanRequest request;
    request.members = members;
    request.current = &first;
    request.replicas = balance::neighbours_of(tables);
    return ring::plan_over_racks(partitioner, replicator, balance::widest_replication(tables), request);
}

bool same(const Ring& one, const Ring& other) {
    return one.members == other.members && one.claims == other.claims;
}

}  // namespace

Result<balance::WantedRing> plan_back(const ledger::Agreed& state, const Partitioner& partitioner,
                                      const ring::Replicators& replicators) {
    if (!state.move.any()) return fail(Code::conflict, "no rebalancing is in progress, so there is nothing to cancel");
    const bool goes_back = state.move.plan != 0 && state.move.plan % 2 == 0;
    if (goes_back)
        return fail(Code::conflict,
                    "this plan has already been cancelled and its partitions are moving back: `ashlar cluster status` "
                    "shows the progress");
    const std::string& before = state.move.former.front().replicator;
    // Give the cancellation an even, non-zero plan ID, which distinguishes it from ordinary plans with their odd IDs.
    balance::WantedRing out{{}, {}, {}, (state.move.plan | 2) & ~std::uint64_t{1}, before, {}};
    const Replicator& replicator = replicators.of(before);
    auto back = ring_back(state, state.tables, partitioner, replicator);
    if (!back) return back.error();
    const Replications altered = altered_since(state);
    const bool is_same = same(*back, state.ring) && before == state.replicator;
    // If the ring is unchanged and no node was force-removed, the rebalancing was caused by altering a table's
    // replication. Only in that case does cancelling revert the table's setting.
    if (!altered.empty() && is_same && state.move.dead.empty()) {
        if (altered.size() > 1) {
            std::string tables;
            for (const auto& [id, replication] : altered)
                tables += (tables.empty() ? "" : ", ") + table_name(state, id);
            return fail(Code::conflict, kit::text("this rebalancing only changes the replication of tables (", tables,
                                                  "): revert each table with `ashlar table alter NAME --replicas N`"));
        }
        out.replication = altered;
        back = ring_back(state, with(state, altered), partitioner, replicator);
        if (!back) return back.error();
    } else if (is_same) {
        return fail(Code::conflict,
                    state.move.dead.empty()
                        ? "there is nothing to cancel: the partitions are already moving back to their previous owners"
                        : "this rebalancing only rebuilds the replicas of force-removed nodes, and a force-removal "
                          "cannot be undone");
    } else if (const auto unserved = balance::unserved_then(
                   {state.ring, state.tables, replicators.of(state.replicator)}, {*back, state.tables, replicator})) {
        // A table was altered meanwhile in a way that only the new ring can satisfy.
        return fail(Code::conflict, kit::text("table '", unserved->name, "' could not be served by the previous ring: ",
                                              unserved->why, ". Alter the table first (`ashlar table alter`)"));
    }
    out.ring = std::move(*back);
    return out;
}

}  // namespace ashlar::server
