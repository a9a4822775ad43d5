#include "backup/kept_rights.h"

namespace ashlar::cli::backup {

void keep_rights(const AllRights& rights, Manifest& manifest) {
    AllRights none;
    for (const auto& [name, table] : rights.tables) none.tables[name] = {};
    if (boost::json::object kept = rights_json(rights); kept != rights_json(none)) manifest.rights = std::move(kept);
    if (!rights.cluster.tables_named_only) return;
    for (BackupTable& table : manifest.tables) table.settings["named_only"] = true;
}

Result<Done> restore_rights(Session& session, const Manifest& manifest, const std::map<std::string, std::string>& names,
                            bool of_cluster) {
    namespace json = boost::json;
    const json::value *cluster = manifest.rights.if_contains("cluster"), *kept = manifest.rights.if_contains("tables");
    if (cluster == nullptr || kept == nullptr || !kept->is_object()) {
        session.out.remark("(the backup has no rights: nobody was named when it was made)");
        return Done{};
    }
    json::object tables;
    for (const auto& [was, is] : names) {
        const json::value* rights = kept->get_object().if_contains(was);
        if (rights == nullptr || !rights->is_object()) continue;
        tables[is] = *rights;
        // It may have been closed by the cluster's switch alone.
        if (!of_cluster && manifest.table(was)->settings.contains("named_only"))
            tables[is].get_object()["named_only"] = true;
    }
    // Whoever would be refused by them was refused where the backup was made.
    const auto applied =
        apply_rights(session, {{"cluster", of_cluster ? *cluster : json::object()}, {"tables", tables}}, true);
    if (!applied) return applied.failure();
    session.out.remark("the rights are those of the backup. " + confirmed_text(*applied));
    return Done{};
}

}  // namespace ashlar::cli::backup
