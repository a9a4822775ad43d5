#include "settings/replica_count.h"

#include <algorithm>

#include "kit/released_plugins.h"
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

}  // namespace ashlar::cli
