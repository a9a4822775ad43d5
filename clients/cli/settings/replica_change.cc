#include "settings/replica_change.h"

#include <algorithm>
#include <bit>
#include <chrono>
#include <set>
#include <thread>

#include "kit/joined.h"
#include "kit/replica_counts.h"
#include "kit/setting_text.h"

namespace ashlar::cli {
namespace {

bool is_old_node(const thrift::StatusResponse& status) {
    return status.version.starts_with("0.");
}

/// Whether the node has just heard from a majority of the members, and no node that it knows has a newer ring. A node
/// that has restarted or was paused may otherwise be unaware of a data centre.
bool is_up_to_date(const thrift::StatusResponse& status) {
    // Gossip needs another second for each doubling of the cluster.
    const auto recent_ms = 1000 * std::max<std::int64_t>(std::bit_width(status.nodes.size()), 3);
    std::size_t members = 0, confirming = 0;
    for (const thrift::NodeStanding& node : status.nodes) {
        if (node.epoch > status.epoch) return false;
        if (!node.member) continue;
        ++members;
        confirming += node.epoch == status.epoch && node.heard_ms_ago >= 0 && node.heard_ms_ago < recent_ms ? 1 : 0;
    }
    return 2 * confirming > members;
}

Failure unconfirmed(const std::string& node) {
    Failure out = failed("the table was not changed, because a majority of the members has not confirmed that " + node +
                         " knows all data centres: see `ashlar status`");
    out.exit = Exit::few_replicas;
    return out;
}

/// Returns the status of the node that is to make the change. It passes over nodes that are not members, as the change
/// itself would, and gives old nodes some time to catch up.
Result<thrift::StatusResponse> choose_node(Session& session) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(agreement_ms);
    std::string lagging;  // The last old member that has answered.
    for (std::size_t asked = 1;; ++asked) {
        auto status = session.admin.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::status);
        if (!status) return status;
        if (!status->removed && !status->members.empty()) {
            if (!is_old_node(*status) || is_up_to_date(*status)) return status;
            lagging = status->name;
        }
        if (asked >= session.admin_route.endpoints.size()) {
            if (lagging.empty()) return status;  // This node will refuse the change, because it is not a member.
            if (std::chrono::steady_clock::now() > deadline) return unconfirmed(lagging);
        }
        session.admin.move_on();
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
}

/// A node before 1.0.0 deletes the copies in every data centre that a list omits, and rejects a count of 0. Its view of
/// the table may be outdated, so the list must name all data centres. Returns the list without the counts of 0.
Result<std::string> list_for_old_node(const thrift::StatusResponse& status, const Replication& asked) {
    const auto stored = kit::without_zero_counts(asked);
    if (!stored) return failed(stored.error().detail);
    std::set<std::string> omitted;
    for (const thrift::NodeStanding& node : status.nodes)
        if (node.member || node.state != "down") omitted.insert(node.datacentre);
    // A plan moves a member to another data centre before the member itself reports that.
    for (const auto& member : status.members) omitted.insert(member.datacentre);
    for (const auto& [datacentre, replicas] : asked.per_datacentre) omitted.erase(datacentre);
    if (!omitted.empty())
        return failed(kit::text("the table was not changed, because ", status.name, " runs ", status.version,
                                " and would delete any copies in ", kit::joined(omitted),
                                ". Name every data centre, with a count of 0 where the table is to have no copies"));
    return kit::Form<Replication>::write(*stored);
}

}  // namespace

Result<thrift::CreateTableResponse> set_table_checking_replicas(Session& session, TableChange change) {
    Replication asked;
    const auto list = change.settings.find("replicas");
    if (change.create || list == change.settings.end() || !kit::Form<Replication>::read(list->second, 0, asked) ||
        asked.per_datacentre.empty())
        return set_table(session, change);
    const auto status = choose_node(session);
    if (!status) return status.failure();
    if (is_old_node(*status)) {
        auto text = list_for_old_node(*status, asked);
        if (!text) return text.failure();
        list->second = std::move(*text);
    }
    // The change must not fail over to a node of another release.
    Common same_node{session.data_route, session.admin_route};
    same_node.admin.endpoints = {session.admin.where()};
    Session pinned(same_node, session.out);
    return set_table(pinned, change);
}

}  // namespace ashlar::cli
