// The commands `backup list` and `backup delete`.
#include <algorithm>

#include "backup/choice.h"
#include "backup/deletion.h"
#include "backup/place_options.h"
#include "backup/this_cluster.h"
#include "connection/session.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

using namespace backup;
namespace json = boost::json;

std::vector<std::string> names_of(const std::vector<BackupTable>& tables) {
    std::vector<std::string> out;
    for (const BackupTable& table : tables) out.push_back(table.name);
    return out;
}

Exit run(const BackupList& wanted, Session& session) {
    auto store = open_store(wanted.place, false);
    if (!store) return session.fail(store.failure());
    auto contents = contents_of(**store);
    if (!contents) return session.fail(contents.failure());
    const std::optional<ThisCluster> here = this_cluster(session);
    Grid grid({"BACKUP", "CLUSTER", "CLUSTER ID", "NODES", "TABLES", "SIZE", "STATE"});
    json::array backups;
    std::vector<std::string> names = contents->complete;
    names.insert(names.end(), contents->unfinished.begin(), contents->unfinished.end());
    std::ranges::sort(names);
    for (const std::string& name : names) {
        const bool complete = name.ends_with(complete_end);
        const std::string id = name.substr(0, name.rfind('.'));
        auto manifest = read_manifest(**store, name);
        if (manifest && !wanted.cluster.empty() && manifest->cluster != wanted.cluster &&
            manifest->cluster_id != wanted.cluster)
            continue;
        const std::string state = !manifest ? manifest.failure().sentence : complete ? "complete" : "unfinished";
        json::object one = {{"backup", id}, {"state", state}};
        if (!manifest) {
            one["state"] = manifest.failure().reason == later_format ? later_format : "damaged";
            one["problem"] = manifest.failure().sentence;
            grid.add({escape(id), "", "", "", "", "", escape(state)});
        } else {
            const std::vector<std::string> open =
                complete ? lacks(**store, *contents, *manifest) : std::vector<std::string>();
            one["cluster"] = manifest->cluster;
            if (!manifest->cluster_id.empty()) one["cluster_id"] = manifest->cluster_id;
            if (here) one["of_this_cluster"] = here->has(*manifest);
            one["version"] = manifest->version;
            one["began_us"] = manifest->began_us;
            one["bytes"] = manifest->bytes();
            if (const auto entries = manifest->entries(); entries && complete) one["entries"] = *entries;
            one["nodes"] = manifest->nodes.size();
            one["tables"] = json::value_from(names_of(manifest->tables));
            one["missing"] = json::value_from(manifest->missing);
            one["tables_incomplete"] = json::value_from(open);
            std::string without = manifest->missing.empty() ? "" : ", without " + name_list(manifest->missing);
            if (complete && manifest->entries() == std::uint64_t{0}) without += ", empty";
            grid.add({escape(id), escape(manifest->cluster), escape(manifest->cluster_id),
                      std::to_string(manifest->nodes.size()), name_list(names_of(manifest->tables)),
                      byte_size(static_cast<double>(manifest->bytes())),
                      state + without + (open.empty() ? "" : ": may lack writes to " + name_list(open))});
        }
        backups.push_back(std::move(one));
    }
    if (session.json) {
        auto document = json_document();
        document["backups"] = std::move(backups);
        session.document(document);
    } else if (backups.empty()) {
        session.out.line("no backups in " + escape((*store)->text()));
    } else {
        grid.print(session.out);
        if (here && !here->id.empty()) session.out.line("This cluster's ID is " + escape(here->id) + ".");
    }
    return Exit::ok;
}

Exit run(const BackupDelete& wanted, Session& session) {
    auto store = open_store(wanted.place, false);
    if (!store) return session.fail(store.failure());
    auto contents = contents_of(**store);
    if (!contents) return session.fail(contents.failure());
    const auto id = full_backup_id(*contents, wanted.id);
    if (!id) return session.fail(id.failure());
    if (!contents->names.contains(*id + std::string(complete_end)) &&
        !contents->names.contains(*id + std::string(unfinished_end))) {
        Failure missing = failed("backup " + wanted.id + " not found in " + (*store)->text() +
                                 ". To see the available backups, run: ashlar backup list");
        missing.exit = Exit::not_found;
        return session.fail(missing);
    }
    Manifests manifests(**store, *contents);
    auto count = delete_backups(manifests, {*id});
    if (!count) return session.fail(count.failure());
    if (session.json) {
        auto document = json_document();
        document["deleted"] = *id;
        document["files"] = *count;
        session.document(document);
    } else {
        session.out.line("deleted backup " + *id + " and " + grouped(*count) + (*count == 1 ? " file" : " files") +
                         " that no other backup needs");
    }
    return Exit::ok;
}

}  // namespace

void add_backup(Verb& ashlar) {
    Verb& list = backup::verb(ashlar, "list", "List backups and their contents");
    auto& listed = list.does<BackupList>(run);
    backup::needs_place(list, listed.place, listed.place.list, "--list-command and --from-command");
    backup::read_options(list, listed.place);
    list.option("--cluster", &listed.cluster, "List only the backups of this cluster (name or ID)");

    Verb& remove = backup::verb(ashlar, "delete", "Delete a backup and the files that no other backup needs");
    auto& deleted = remove.does<BackupDelete>(run);
    backup::needs_place(remove, deleted.place, deleted.place.list, "--list-command");
    remove.option("backup", &deleted.id, "Name of the backup to delete").required();
    backup::read_options(remove, deleted.place);
    backup::delete_command(remove, deleted.place);
}

}  // namespace ashlar::cli
