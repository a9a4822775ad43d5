#include "settings/replica_change.h"

#include <algorithm>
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
    constexpr std::int64_t recent_ms = 3000;
    std::size_t members = 0, confirming = 0;
    for (const thrift::NodeStanding& node : status.nodes) {
        if (node.epoch > status.epoch) return false;
        if (!node.member) continue;
        ++members;
        confirming += node.epoch == status.epoch && node.heard_ms_ago >= 0 && node.heard_ms_ago < recent_ms ? 1 : 0;
    }
    return 2 * confirming > members;
}

/// Returns the status of a node, and gives an old one some time to catch up.
Result<thrift::StatusResponse> current_status(Session& session) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::milliseconds(agreement_ms);
    for (;;) {
        auto status = session.admin.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::status);
        if (!status || !is_old_node(*status) || is_up_to_date(*status)) return status;
        if (std::chrono::steady_clock::now() > deadline)
            return failed(
                kit::text("the table was not changed, because a majority of the members has not confirmed "
                          "that ",
                          status->name, " knows all data centres. Try again, or use an upgraded node"));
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
    const auto status = current_status(session);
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
