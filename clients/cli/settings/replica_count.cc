#include "settings/replica_count.h"

#include <algorithm>
#include <set>

#include "kit/joined.h"
#include "kit/released_plugins.h"
#include "kit/setting_text.h"
#include "output/byte_text.h"

namespace ashlar::cli {
namespace {

using Client = thrift::AshlarAdminClient;

bool is_apart(const thrift::PluginsResponse& found) {
    return std::ranges::any_of(found.plugins, [](const thrift::PluginCard& card) {
        if (!card.loaded || card.kind != "replicator") return false;
        if (card.__isset.capabilities)
            return (static_cast<std::uint64_t>(card.capabilities) & replicas_per_datacentre) != 0;
        return kit::released_with(PluginKind::replicator, card.name, replicas_per_datacentre);
    });
}

/// A node before 1.0.0 deletes the copies in every data centre that a list omits, and rejects a count of 0. Its view of
/// the table may be outdated, so the list must name all data centres. Returns the list without the counts of 0.
Result<std::string> list_for_old_node(const thrift::StatusResponse& status, Replication asked) {
    std::set<std::string> omitted;
    for (const thrift::NodeStanding& node : status.nodes)
        if (node.member || node.state != "down") omitted.insert(node.datacentre);
    for (const auto& [datacentre, replicas] : asked.per_datacentre) omitted.erase(datacentre);
    if (!omitted.empty())
        return failed(kit::text("the table was not changed, because ", status.name, " runs ", status.version,
                                " and would delete any copies in ", kit::joined(omitted),
                                ". Name every data centre, with a count of 0 where the table is to have no copies"));
    std::erase_if(asked.per_datacentre, [](const auto& one) { return one.second == 0; });
    if (asked.per_datacentre.empty()) return failed("a table needs at least 1 replica");
    return kit::Form<Replication>::write(asked);
}

}  // namespace

std::optional<RingNodes> nodes_of(Session& session) {
    auto status = session.admin.ask(Repeat::elsewhere, &Client::status);
    if (!status || status->members.empty()) return std::nullopt;
    RingNodes out;
    for (const auto& member : status->members) out.by_datacentre[member.datacentre] += member.capacity > 0 ? 1 : 0;
    if (out.by_datacentre.size() == 1) return out;
    auto plugins = session.admin.ask(Repeat::elsewhere, &Client::plugins);
    if (!plugins) return std::nullopt;
    out.apart = is_apart(*plugins);
    return out;
}

std::vector<Copies> copies_of(const thrift::TableDescription& table, const std::optional<RingNodes>& nodes) {
    std::vector<Copies> out;
    auto add = [&](const std::string& datacentre, std::int32_t wanted, std::int32_t able) {
        out.push_back(Copies{datacentre, wanted, nodes ? std::min(wanted, able) : wanted});
    };
    std::int32_t all = 0;
    const std::map<std::string, std::int32_t> able =
        nodes ? nodes->by_datacentre : std::map<std::string, std::int32_t>();
    for (const auto& [datacentre, count] : able) all += count;
    for (const auto& entry : table.per_datacentre) {
        const auto at = able.find(entry.datacentre);
        add(entry.datacentre, entry.replicas, at == able.end() ? 0 : at->second);
    }
    if (!out.empty()) return out;
    if (nodes && nodes->apart)
        for (const auto& [datacentre, count] : able) add(datacentre, table.replicas, count);
    else
        add("", table.replicas, all);
    return out;
}

std::string text_of(const std::vector<Copies>& copies) {
    std::string out;
    for (const Copies& some : copies) {
        out += out.empty() ? "" : ",";
        if (!some.datacentre.empty()) out += escape(some.datacentre) + "=";
        if (some.there < some.wanted) out += std::to_string(some.there) + " of ";
        out += std::to_string(some.wanted);
    }
    return out;
}

Result<thrift::CreateTableResponse> set_table_carefully(Session& session, TableChange change) {
    Replication asked;
    const auto list = change.settings.find("replicas");
    if (change.create || list == change.settings.end() || !kit::Form<Replication>::read(list->second, 0, asked) ||
        asked.per_datacentre.empty())
        return set_table(session, change);
    const auto status = session.admin.ask(Repeat::elsewhere, &Client::status);
    if (!status) return status.failure();
    if (status->version.starts_with("0.")) {
        auto text = list_for_old_node(*status, std::move(asked));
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
