#include "settings/all_rights.h"

#include "output/byte_text.h"
#include "setting_facts.h"
#include "settings/json.h"

namespace ashlar::cli {
namespace {

namespace json = boost::json;

constexpr View rights_of_tables[] = {"readers", "writers", "named-only"};

/// Fails if `given` has a field that `known` lacks, because a misspelt permission could leave a table unrestricted.
/// Also fails on list items that are not valid names, such as null, "a,b" or "+a".
Result<Done> only_members_of(const json::object& known, const json::object& given) {
    for (const auto& [name, value] : given) {
        if (!known.contains(name)) return failed("unknown permission or setting " + escape(name));
        if (!value.is_array()) continue;
        for (const json::value& item : value.get_array())
            if (!item.is_string() || !kit::is_name(std::string(item.get_string())))
                return failed(kit::text(std::string(name), " contains ", json::serialize(item).substr(0, 80),
                                        ", which is not a valid name: a name is a string of 1 to 256 bytes that has no "
                                        "commas or surrounding spaces and does not begin with + or -"));
    }
    return Done{};
}

json::object table_rights_json(const kit::TableSettings& table) {
    json::object out;
    for (const View name : rights_of_tables) add_setting(out, *kit::setting_named(kit::table_settings, name), table);
    return out;
}

}  // namespace

Result<AllRights> ask_rights(Session& session) {
    using Admin = thrift::AshlarAdminClient;
    const auto cluster = session.admin.ask(Repeat::elsewhere, &Admin::describe_cluster);
    if (!cluster) return cluster.failure();
    const auto tables = session.admin.ask(Repeat::elsewhere, &Admin::describe_tables);
    if (!tables) return tables.failure();
    AllRights out{settings_of(*cluster), {}};
    for (const thrift::TableDescription& table : tables->tables) out.tables[table.name] = settings_of(table);
    return out;
}

json::object rights_json(const AllRights& rights) {
    json::object cluster, tables;
    for (const auto& row : kit::cluster_settings)
        if (row.use != kit::Use::managed) add_setting(cluster, row, rights.cluster);
    for (const auto& [name, table] : rights.tables) tables[name] = table_rights_json(table);
    return {{"cluster", std::move(cluster)}, {"tables", std::move(tables)}};
}

Result<thrift::Confirmation> apply_rights(Session& session, const json::object& document, bool force) {
    const auto object_at = [](const json::object& from, std::string_view name) {
        const json::value* value = from.if_contains(name);
        return value == nullptr ? nullptr : value->if_object();
    };
    const json::object *cluster = object_at(document, "cluster"), *tables = object_at(document, "tables");
    if (cluster == nullptr || tables == nullptr)
        return failed(
            "the file must contain both \"cluster\" and \"tables\": run `ashlar acl --json` as an administrator to get "
            "a complete file");
    if (auto known = only_members_of(rights_json({}).at("cluster").get_object(), *cluster); !known)
        return known.failure();
    auto texts = texts_in(*cluster, kit::cluster_settings);
    if (!texts) return texts.failure();
    std::string added;
    for (const View entry : kit::comma_parts((*texts)["revoked"]))
        added += kit::text(added.empty() ? "+" : ",+", entry);
    (*texts)["revoked"] = added;
    if (added.empty()) texts->erase("revoked");
    thrift::SetClusterRequest request;
    request.settings = facts_of(*texts);
    request.anyway = force;
    const auto now = ask_rights(session);
    if (!now) return now.failure();
    for (const auto& [name, value] : *tables) {
        if (!value.is_object()) return failed("table " + escape(name) + " in the file is not a JSON object");
        if (auto known = only_members_of(table_rights_json({}), value.get_object()); !known)
            return failed("table " + escape(name) + ": " + known.failure().sentence);
        const auto of_table = texts_in(value.get_object(), kit::table_settings);
        if (!of_table) return failed("table " + escape(name) + ": " + of_table.failure().sentence);
        if (!now->tables.contains(name)) {
            session.out.remark("(table " + escape(name) + " does not exist, so its permissions were skipped)");
            continue;
        }
        request.tables.emplace_back().name = name;
        request.tables.back().settings = facts_of(*of_table);
    }
    const auto answer = set_cluster(session, request);
    if (!answer) return answer.failure();
    return answer->confirmation;
}

}  // namespace ashlar::cli
