#include "server/planning/lost_majority.h"

#include <algorithm>

#include "consensus/recovery.h"
#include "kit/joined.h"
#include "kit/text.h"
#include "server/planning/plan_risks.h"

namespace ashlar::server {
namespace {

std::string age_text(Duration age) {
    const std::int64_t minutes = std::max<std::int64_t>(age.us, 0) / 60'000'000;
    if (minutes < 120) return kit::text(minutes, " min ago");
    return minutes < 48 * 60 ? kit::text(minutes / 60, " hours ago") : kit::text(minutes / (24 * 60), " days ago");
}

/// Describes the last change of the cluster metadata. If the metadata has no change history, as in clusters that do not
/// use newer features such as permissions, the text names the newest table instead.
std::string last_change_text(const ledger::Agreed& state, WallTime now) {
    if (!state.history.empty()) {
        const ledger::NotedChange& last = state.history.back();
        return kit::text("the last change on record was made by ", last.who, " ",
                         age_text(Duration{now.us - last.at.us}), ": ", last.what);
    }
    if (state.tables.empty()) return "there are no tables";
    return kit::text("the newest table is '", std::ranges::max_element(state.tables, {}, &port::Table::id)->name, "'");
}

}  // namespace

std::vector<std::string> accepted_risks(const ledger::Agreed& state, const std::vector<NodeId>& dead,
                                        std::vector<std::string> allowed) {
    const std::vector<NodeId> voters = state.voters();
    if (consensus::survivors_of(voters, dead).size() * 2 < voters.size())
        allowed.insert(allowed.end(), {"few-nodes", "few-machines", "one-rack", "fewer-racks", "empty-datacentre",
                                       "data-loss", "lost-writes"});
    return allowed;
}

std::vector<std::string> lost_data_warnings(const std::vector<LostKeys>& keys,
                                            const std::vector<LostKeys>& last_writes) {
    std::vector<std::string> out;
    out.push_back(keys.empty()
                      ? "every key has a replica on a remaining node, but writes that have not reached one are lost"
                      : kit::text("keys without a replica on a remaining node are lost: ", shares_text(keys),
                                  ". So are writes to other keys that have not reached a remaining node. "
                                  "Restore a backup afterwards"));
    if (!last_writes.empty())
        out.push_back(kit::text("the latest writes may be lost for ", shares_text(last_writes),
                                ", so a lock could be granted twice: stop the clients that hold locks first"));
    return out;
}

std::string lost_changes_warning(const ledger::Agreed& state, const member::Members& members,
                                 const std::vector<NodeId>& dead) {
    Epoch reached = state.epoch();
    for (const NodeId node : dead)
        if (const wire::RosterEntry* entry = members.entry(node)) reached = std::max(reached, entry->epoch);
    return kit::text(
        "the cluster continues from epoch ", state.epoch().value, ", in which ",
        last_change_text(state, members.self().wall), ". ",
        reached > state.epoch() ? kit::text("The removed nodes had reached epoch ", reached.value, ". ") : "",
        "Later changes to tables, permissions, tokens and certificate revocations may be lost: check and repeat them");
}

std::string mirrored_tables_warning(const ledger::Agreed& state) {
    std::vector<std::string> names;
    for (const port::Table& table : state.tables)
        if (table.changes.us != 0) names.push_back("'" + table.name + "'");
    if (names.empty()) return {};
    return kit::text(names.size() == 1 ? "table " : "tables ", kit::joined(names), names.size() == 1 ? " has" : " have",
                     " a change feed, so a mirror may hold the last copy of keys that are lost here. Keep the mirrored "
                     "tables, and follow docs/disaster_recovery.md to copy the missing keys back");
}

}  // namespace ashlar::server
