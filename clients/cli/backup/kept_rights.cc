#include "backup/kept_rights.h"

#include <algorithm>
#include <map>

#include <openssl/ssl.h>

#include "ashlar_constants.h"
#include "backup/catalogue.h"
#include "connection/session.h"
#include "setting_facts.h"

namespace ashlar::cli::backup {

void keep_rights(const AllRights& rights, Manifest& manifest) {
    AllRights none;
    for (const auto& [name, table] : rights.tables) none.tables[name] = {};
    if (boost::json::object kept = rights_json(rights); kept != rights_json(none)) manifest.rights = std::move(kept);
    manifest.tokens = rights.cluster.tokens;
    for (BackupTable& table : manifest.tables) table.read_only = rights.tables.at(table.name).read_only;
    if (!rights.cluster.tables_named_only) return;
    for (BackupTable& table : manifest.tables) table.settings["named_only"] = true;
}

Result<kit::Names> revocations_for(Store& store, const Manifest& manifest) {
    auto own = cluster_settings_in(manifest);
    if (!own) return own.failure();
    const auto contents = contents_of(store);
    if (!contents) return contents.failure();
    Cluster cluster{manifest.cluster, manifest.cluster_id, {}, {}};
    for (const BackupNode& node : manifest.nodes) cluster.nodes.insert(node.id);
    const std::string own_name = manifest.id + std::string(complete_end);
    kit::Names out = std::move(own->revoked);
    for (auto name = contents->complete.rbegin(); name != contents->complete.rend() && *name > own_name; ++name) {
        const auto newer = read_manifest(store, *name);
        if (!newer && newer.failure().exit == Exit::unreachable) return newer.failure();
        if (!newer || !cluster.has(*newer)) continue;
        const auto settings = cluster_settings_in(*newer);
        if (!settings) return settings.failure();
        out.insert(out.end(), settings->revoked.begin(), settings->revoked.end());
        break;
    }
    std::ranges::sort(out);
    out.erase(std::unique(out.begin(), out.end()), out.end());
    return out;
}

Result<Done> look_at_access(Session& session, const Manifest& manifest, Destination& destination) {
    const auto hello = session.data.ask(Repeat::elsewhere, &thrift::AshlarClient::hello);
    if (!hello) return hello.failure();
    destination.is_backed_up_cluster = !hello->cluster_id.empty() && hello->cluster_id == manifest.cluster_id;
    if (const auto& keys = session.data_route.keys)
        if (const X509* own = SSL_CTX_get0_certificate(keys->context())) {
            const host::Certificate certificate = host::read_certificate(*own);
            destination.user.serial = certificate.serial;
            destination.user.issuer = certificate.issuer_key;
            destination.user.first_name = certificate.first_name;
        }
    destination.user.name = hello->user;
    const auto cluster = session.admin.ask(Repeat::elsewhere, &thrift::AshlarAdminClient::describe_cluster);
    if (!cluster) {
        const Failure& why = cluster.failure();
        if (why.error_code == thrift::g_ashlar_constants.ERROR_NOT_AUTHORIZED) return Done{};
        return why;
    }
    destination.cluster = settings_of(*cluster);
    destination.supports_tokens = cluster->__isset.clock_us;
    // A user with the admin permission who is not on the list of administrators must be using a node's certificate.
    destination.user_is_node = !std::ranges::binary_search(destination.cluster->admin, hello->user) &&
                               std::ranges::any_of(hello->rights, [](const thrift::Grant& grant) {
                                   return grant.table.empty() && grant.rights.ends_with("admin");
                               });
    return Done{};
}

Result<Done> apply_step(Session& session, const SettingsPlan& plan, SettingChange::Step step) {
    std::map<std::string, kit::SettingTexts> edits;
    for (const SettingChange& change : plan.changes)
        if (change.step == step) edits[change.table][change.setting] = change.edit;
    if (edits.empty()) return Done{};
    if (step == SettingChange::Step::alter || step == SettingChange::Step::freeze) {
        for (const auto& [table, settings] : edits) {
            const auto set = set_table(session, {table, settings, false, false});
            if (set) continue;
            Failure why = set.failure();
            why.sentence = "cannot restore the settings of table " + table + ": " + why.sentence;
            return why;
        }
        return Done{};
    }
    thrift::SetClusterRequest request;
    // Skip the check against locking users out, because the original cluster had these same permissions.
    request.anyway = step == SettingChange::Step::access;
    for (const auto& [table, settings] : edits) {
        if (table.empty()) {
            request.settings = facts_of(settings);
            continue;
        }
        request.tables.emplace_back().name = table;
        request.tables.back().settings = facts_of(settings);
    }
    const auto set = set_cluster(session, request);
    const std::string what = step == SettingChange::Step::revoke ? "revocations" : "permissions";
    if (set) {
        session.out.remark("restored the " + what + " from the backup: " + confirmed_text(set->confirmation));
        return Done{};
    }
    Failure why = set.failure();
    why.sentence = "cannot restore the " + what + " from the backup" +
                   (step == SettingChange::Step::revoke ? " (use --no-revocations to skip them): " : ": ") +
                   why.sentence;
    return why;
}

}  // namespace ashlar::cli::backup
