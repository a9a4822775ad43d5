#include "settings/table_facts.h"

#include <algorithm>

#include "ashlar/version.h"
#include "ashlar_constants.h"
#include "kit/released_plugins.h"
#include "settings/json.h"

namespace ashlar::cli {
namespace {

namespace json = boost::json;
using Admin = thrift::AshlarAdminClient;

/// Returns every setting that an export can contain, as a JSON object.
json::object exported(const kit::TableSettings& table) {
    json::object out;
    for (const auto& row : kit::table_settings)
        if (!row.is_local()) add_setting(out, row, table);
    return out;
}

/// Returns the default values of the settings that later releases have added. An export omits such a setting while it
/// has its default value, so that older releases can import the file.
json::object unwritten() {
    json::object out{{"per_datacentre", json::object()}};
    for (const auto& row : kit::table_settings)
        if (!row.is_local() && row.since > 100) add_setting(out, row, {});
    return out;
}

/// Returns the responding node's ID, and the table if it exists.
Result<thrift::DescribeTablesResponse> describe_one(Session& session, const std::string& table) {
    thrift::DescribeTablesRequest request;
    request.__set_name(table);
    auto out = session.admin.ask(Repeat::elsewhere, &Admin::describe_tables, request);
    if (!out && out.failure().error_code == thrift::g_ashlar_constants.ERROR_NOT_FOUND) {
        out = session.admin.ask(Repeat::elsewhere, &Admin::describe_tables);
        if (out) out->tables.clear();
    }
    return out;
}

}  // namespace

std::optional<std::uint64_t> TableFacts::capabilities_of(View resolver) const {
    for (const thrift::LoadedResolver& loaded : resolvers)
        if (loaded.name == resolver) return static_cast<std::uint64_t>(loaded.capabilities);
    return kit::released_capabilities(PluginKind::conflict_resolver, resolver);
}

std::vector<std::string> ring_nodes(Session& session) {
    auto ring = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::ring);
    std::vector<std::string> out;
    if (!ring) return out;
    for (const auto& member : ring->members) out.push_back(member.node);
    std::sort(out.begin(), out.end());
    return out;
}

TableFacts table_facts(Session& session, const std::string& table, const std::vector<std::string>& nodes) {
    TableFacts out;
    const auto described = describe_one(session, table);
    if (!described) {
        out.why_not = described.failure().sentence;
        return out;
    }
    // The client and admin addresses are given separately, so they may belong to different clusters.
    if (std::find(nodes.begin(), nodes.end(), described->node) == nodes.end()) {
        out.why_not = "the node at " + session.admin.where().text() + " (--admin) is not part of the cluster at " +
                      session.data.where().text() + " (--endpoints)";
        return out;
    }
    out.told = true;
    out.resolvers = described->resolvers;
    if (!described->tables.empty()) out.table = described->tables.front();
    return out;
}

json::object json_settings(const thrift::TableDescription& table) {
    json::object out{{"name", table.name}};
    const json::object usual = unwritten();
    for (const auto& [name, value] : exported(settings_of(table)))
        if (!usual.contains(name) || usual.at(name) != value) out[name] = value;
    return out;
}

std::string differences(const thrift::TableDescription& table, const json::object& settings) {
    std::string out;
    auto add = [&out](const std::string& text) { out += (out.empty() ? "" : ", ") + text; };
    const json::object known = exported(settings_of(table)), usual = unwritten();
    for (const auto& [name, is] : known) {
        const json::value* said = settings.contains(name) ? settings.if_contains(name) : usual.if_contains(name);
        if (said == nullptr || *said == is) continue;
        add(std::string(name) + " " + json::serialize(is) + " instead of " + json::serialize(*said));
    }
    for (const auto& [name, value] : settings)
        if (!known.contains(name) && name != "name")
            add("without " + std::string(name) + " " + json::serialize(value) +
                ", which is unknown to ashlar " ASHLAR_VERSION);
    return out;
}

Result<TableChange> request_from(const json::object& settings, const std::string& name) {
    auto texts = texts_in(settings, kit::table_settings);
    if (!texts) return failed("invalid table settings in the file: " + texts.failure().sentence);
    std::erase_if(*texts,
                  [](const auto& one) { return kit::setting_named(kit::table_settings, one.first)->is_local(); });
    return TableChange{name, std::move(*texts), true};
}

}  // namespace ashlar::cli
