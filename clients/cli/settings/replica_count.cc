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

Result<Done> protect_omitted_datacentres(Session& session, const TableChange& change) {
    kit::TableSettings asked = kit::unsaid_table();
    if (change.create || !change.settings.contains("replicas")) return Done{};
    (void)kit::apply_texts(kit::table_settings, {{"replicas", change.settings.at("replicas")}}, asked);
    if (asked.replication.per_datacentre.empty()) return Done{};
    const auto status = session.admin.ask(Repeat::elsewhere, &Client::status);
    if (!status) return status.failure();
    if (!status->version.starts_with("0.")) return Done{};
    const auto described = session.admin.ask(Repeat::never, &Client::describe_tables);
    if (!described) return described.failure();
    const auto table = std::ranges::find(described->tables, change.name, &thrift::TableDescription::name);
    if (table == described->tables.end()) return Done{};

    std::set<std::string> omitted;
    for (const thrift::RingMember& member : status->members) {
        const bool is_listed =
            std::ranges::contains(table->per_datacentre, member.datacentre, &thrift::ReplicationEntry::datacentre);
        if (member.capacity > 0 && (is_listed || table->per_datacentre.empty())) omitted.insert(member.datacentre);
    }
    for (const auto& [datacentre, replicas] : asked.replication.per_datacentre)
        if (replicas > 0) omitted.erase(datacentre);
    if (omitted.empty()) return Done{};
    return failed(kit::text("table '", change.name, "' was not changed, because it would lose all its copies in ",
                            kit::joined(omitted),
                            ". Give a replica count for every data centre that has copies. To "
                            "delete them with a count of 0, use a node of 1.0.0 or later: ",
                            status->name, " runs ", status->version));
}

}  // namespace ashlar::cli
