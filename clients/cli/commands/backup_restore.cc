// The command `backup restore` writes the entries of a backup into a cluster of any size.
#include <algorithm>

#include "backup/choice.h"
#include "backup/kept_rights.h"
#include "backup/local_files.h"
#include "backup/place_options.h"
#include "backup/restoration.h"
#include "backup/this_cluster.h"
#include "common/signals.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

using namespace backup;
namespace json = boost::json;

json::object json_table(const RestoredTable& table) {
    json::object out = {{"table", table.name},
                        {"from", table.from.name},
                        {"keys", table.records},
                        {"stored", table.tally.stored},
                        {"refused", import::json_reasons(table.tally.refused)},
                        {"failed", import::json_reasons(table.tally.failed)},
                        {"differing", table.differing}};
    if (table.habits.fills_gaps) {
        out["updated"] = table.updated;
        out["kept"] = table.kept + table.withdrawn;
        out["removed"] = table.removed;
        out["rewritten"] = table.rewritten;
        out["unchanged"] = table.unchanged;
    } else if (table.has_entries) {
        out["replaced"] = table.replaced;
        out["returned"] = table.returned;
        out["unchanged"] = table.unchanged;
    }
    return out;
}

void print_table(const RestoredTable& table, bool dry_run, Output& out) {
    const std::string into = table.name == table.from.name ? "" : " from table " + escape(table.from.name);
    const std::int64_t gaps =
        table.records - table.kept - table.removed - (table.habits.fills_gaps ? table.unchanged : 0);
    const std::int64_t keys = dry_run ? gaps : table.tally.stored;
    out.line(out.paint(Colour::bold, "table " + escape(table.name)) + ": " + grouped(keys) +
             (keys == 1 ? " key" : " keys") + into +
             (dry_run ? (table.exists ? " would be written" : " would be written to a new table") : " stored"));
    if (table.habits.fills_gaps) {
        auto stay = [&](std::int64_t count, const char* words) {
            if (count > 0) out.line("  " + grouped(count) + words);
        };
        stay(table.unchanged, " already had the backup's value");
        stay(table.updated, dry_run ? " of them would replace an older value" : " of them replaced an older value");
        stay(table.kept - table.kept_older + table.withdrawn, " kept a different value");
        stay(table.kept_older, " kept an older value because of --keep-existing");
        stay(table.removed, " had been removed in this cluster and were not restored");
        stay(table.rewritten, " were overwritten or removed by other clients after being restored");
    } else if (table.has_entries) {
        out.line("  " + grouped(table.replaced) + (dry_run ? " would replace" : " replaced") + " a different value, " +
                 grouped(table.returned) +
                 (dry_run ? " removed keys would be restored, " : " removed keys were restored, ") +
                 grouped(table.unchanged) + " already had the backup's value");
    }
    for (const auto& [word, reasons] :
         {std::pair("refused", &table.tally.refused), std::pair("failed", &table.tally.failed)})
        for (const auto& [name, reason] : *reasons)
            out.line("  " + grouped(reason.count) + " " + word + ": " + escape(name) + " (" + escape(reason.example) +
                     ")");
    if (table.differing > 0)
        out.line(out.paint(Colour::red, "  " + grouped(table.differing) + " keys differ from the backup") +
                 ", for example " + preview(table.differing_example, import::example_bytes) +
                 ". Either other clients are writing to this table, or the errors above are the cause");
}

/// Returns the summary of a successful verification, which includes the keys of earlier runs. `whole` means that the
/// backup lacks no writes.
std::string all_found(const Restoration& run, bool whole) {
    const std::string all = std::string(whole ? "Every key" : "The data that this partial backup contains") +
                            " was read back and matches the backup";
    if (run.left_alone() == 0) return all + ".";
    // Warn that a kept value may be older than the backup's. In a serial table this is always possible, because a value
    // from an earlier restore has the time of that restore as its write time.
    if (std::ranges::any_of(run.tables(), [](const auto& table) {
            return table->kept_older > 0 || (table->is_serial && table->kept > 0);
        }))
        return all + ", except for " + grouped(run.left_alone()) +
               " that had a different value or had been removed in this cluster. These were left unchanged, although "
               "the backup's value may be newer (use --overwrite to replace them).";
    return all + ", except for " + grouped(run.left_alone()) +
           " that other clients wrote or removed later. These were left unchanged (use --overwrite to replace them "
           "all, or restore --into a new table and choose with ashlar reconcile).";
}

/// After a failure, prints how much was restored and how to resume.
void print_incomplete(const Restoration& run, Output& out) {
    std::vector<std::string> names;
    for (const auto& table : run.tables()) {
        names.push_back(table->name);
        out.line("table " + escape(table->name) + ": incomplete, " + grouped(table->tally.stored) +
                 " keys stored so far");
    }
    out.complain(name_list(names) + (names.size() == 1 ? " is" : " are") +
                 " only partly restored. Run the same command again to resume, or drop the incomplete tables (ashlar "
                 "table drop)");
}

std::string missing_text(const Manifest& manifest) {
    return name_list(manifest.missing) + (manifest.missing.size() == 1 ? " was" : " were") +
           " missing from the backup or had incomplete data";
}

/// Prints which backup was chosen and what it cannot restore, before anything is written.
void introduce(const Found& found, const BackupRestore& wanted, Session& session) {
    const Manifest& manifest = found.manifest;
    if (!session.json)
        session.out.line("backup " + manifest.id + " of cluster " + escape(manifest.cluster) + ", " +
                         counted(manifest.nodes.size(), "node") +
                         (found.whose.empty() ? "" : ", " + escape(found.whose)));
    session.out.flush();
    for (const std::string& other : found.passed_over) session.out.complain(escape(other));
    if (!manifest.rights.empty() && !wanted.rights)
        session.out.remark("(the backup also contains permissions; use --rights to restore them)");
    std::vector<std::string> open = found.lacks;
    std::erase_if(open, [&](const std::string& table) {
        return !wanted.tables.empty() && std::ranges::find(wanted.tables, table) == wanted.tables.end();
    });
    if (!open.empty())
        session.out.complain("this backup may lack writes to " + name_list(open) +
                             (manifest.missing.empty() ? "" : ": " + missing_text(manifest)));
}

/// Prints the planned changes to permissions and settings, before they are applied.
void print_settings(const SettingsPlan& plan, bool dry_run, Session& session) {
    const auto print_line = [&session](const std::string& text) {
        session.json ? session.out.remark(text) : session.out.line(text);
    };
    if (!plan.changes.empty())
        print_line(dry_run ? "Permissions and settings would change as follows:"
                           : "Permissions and settings will change as follows:");
    for (const SettingChange& change : plan.changes) print_line("  " + escape(change.text()));
    session.out.flush();
    for (const std::string& note : plan.notes) session.out.remark("(" + escape(note) + ")");
}

json::array json_settings_changes(const SettingsPlan& plan) {
    json::array out;
    for (const SettingChange& change : plan.changes) {
        json::object one;
        if (!change.table.empty()) one["table"] = change.table;
        if (change.step == SettingChange::Step::create) {
            one["created"] = change.to;
        } else {
            one["setting"] = change.setting;
            one["from"] = change.from;
            one["to"] = change.to;
        }
        out.push_back(std::move(one));
    }
    return out;
}

Exit report(const Restoration& run, const Result<Done>& done, const BackupRestore& wanted, const Manifest& manifest,
            Session& session) {
    bool good = static_cast<bool>(done);
    json::array tables;
    for (const auto& table : run.tables()) {
        good = good && table->tally.failed.empty() && table->tally.refused.empty() && table->differing == 0;
        tables.push_back(json_table(*table));
    }
    const std::vector<std::string> open = run.incomplete();
    const bool has_failed = !good || (!open.empty() && !wanted.allow_missing);
    if (session.json) {
        auto document = json_document();
        document["backup"] = manifest.id;
        document["dry_run"] = wanted.dry_run;
        document["complete"] = good && open.empty();
        document["tables"] = std::move(tables);
        document["settings"] = json_settings_changes(run.settings());
        document["damaged_nodes"] = run.damage().size();
        document["tables_incomplete"] = json::value_from(open);
        document["seconds"] = run.seconds();
        if (has_failed)
            document["error"] =
                json_failure(done ? failed("some keys were not restored", "incomplete") : done.failure()).at("error");
        session.document(document);
    } else if (done) {
        for (const auto& table : run.tables()) print_table(*table, wanted.dry_run, session.out);
        if (good && !wanted.dry_run && wanted.verify) session.out.line(all_found(run, open.empty()));
    }
    for (const Damage& damage : run.damage()) {
        auto node = std::ranges::find(manifest.nodes, damage.node, &BackupNode::id);
        session.out.complain(
            "damaged files from node " + (node == manifest.nodes.end() ? damage.node : escape(node->name)) + ": " +
            escape(damage.detail) + (open.empty() ? ". The replicas from the other nodes cover the loss" : ""));
    }
    if (interrupted() != 0) {
        session.out.complain("interrupted: run the same command again to resume");
        return interrupted_exit();
    }
    if (!done) {
        session.out.complain(escape(done.failure().sentence));
        if (run.begun() && !session.json) print_incomplete(run, session.out);
        return done.failure().exit;
    }
    if (!good && std::ranges::any_of(run.tables(), [](const auto& table) { return !table->tally.failed.empty(); }))
        session.out.complain(
            "some keys could not be written: run the same command again to resume from the first failed key");
    if (!open.empty())
        session.out.complain("writes may be missing from " + name_list(open) +
                             (manifest.missing.empty() ? "" : ": " + missing_text(manifest)));
    return has_failed ? Exit::failed : Exit::ok;
}

Result<thrift::HelloResponse> greet(Connection<thrift::AshlarClient>& connection) {
    return connection.ask(Repeat::elsewhere, &thrift::AshlarClient::hello);
}

/// Fails if a node ignores PutRequest.written_us. Such a node would store a restored value as a new write, so the value
/// could become a sibling of a later one or resurrect a removed key.
Result<Done> check_versions(const Session& session) {
    constexpr std::int32_t knows_age = 5;
    for (const Endpoint& endpoint : each_node(session.data_route.endpoints)) {
        Route route = session.data_route;
        route.endpoints = {endpoint};
        Connection<thrift::AshlarClient> connection(std::move(route));
        const auto hello = greet(connection);
        // An unreachable node is no risk, because the restore cannot write to it either.
        if (!hello || hello->api_version >= knows_age) continue;
        return failed("nothing was changed: the node at " + endpoint.text() + " runs ashlard " + hello->server_version +
                      ", which would let restored values override newer writes and removals. Upgrade that node, list "
                      "only newer nodes in --endpoints, or use --overwrite to replace the existing data");
    }
    return Done{};
}

Exit run(const BackupRestore& wanted, Session& session) {
    watch_interrupts();
    auto store = open_store(wanted.place, false);
    if (!store) return session.fail(store.failure());
    const std::optional<ThisCluster> here = wanted.id.empty() ? this_cluster(session, true) : std::nullopt;
    auto found = find_backup(**store, {wanted.id, wanted.cluster, true, true, wanted.tables}, here);
    if (!found) return session.fail(found.failure());
    const Manifest* manifest = &found->manifest;
    introduce(*found, wanted, session);
    if (!wanted.overwrite && !wanted.dry_run)
        if (auto known = check_versions(session); !known) return session.fail(known.failure());
    Restoration restoration(session, wanted, *manifest, (*store)->directory());
    if (found->guessed) restoration.set_guessed_backup(here->began_us);
    const auto revoked = revocations_for(**store, *manifest);
    if (!revoked) return session.fail(revoked.failure());
    if (auto ready = restoration.prepare(*revoked); !ready) return session.fail(ready.failure());
    print_settings(restoration.settings(), wanted.dry_run, session);
    auto files = LocalFiles::of(**store, *manifest, wanted.work_directory, session);
    if (interrupted() != 0) {
        session.out.complain("interrupted: run the same command again to resume with the files already copied");
        return interrupted_exit();
    }
    if (!files) return session.fail(files.failure());
    const auto done = restoration.run(files->directory());
    session.out.progress("");
    const Exit exit = report(restoration, done, wanted, *manifest, session);
    // After a failure or an interruption, the local copies are kept for the next run.
    if (done || !restoration.begun()) files->remove(*manifest);
    return exit;
}

}  // namespace

void add_backup_restore(Verb& ashlar) {
    Verb& verb = backup::verb(ashlar, "restore", "Restore tables from a backup into this or another cluster");
    auto& asked = verb.does<BackupRestore>(run);
    verb.footer =
        "Creates missing tables, writes missing keys, and replaces values that are older than those in the\n"
        "backup. Newer writes and removals are preserved, so applications can keep writing during the restore.\n"
        "With --overwrite, every key in the backup is set to the backup's value. Restoring into a table that\n"
        "has been in use since the backup requires --keep-existing or --overwrite.\n"
        "Exit code: 0 if every key was stored and verified, 1 if any key was refused, failed or is missing.";
    backup::needs_place(verb, asked.place, asked.place.read, "--from-command");
    verb.option("backup", &asked.id,
                "Name of the backup (default: the newest backup of this cluster, if the choice is unambiguous)");
    backup::read_options(verb, asked.place);
    backup::cluster_option(verb, asked.cluster);
    verb.option("-t,--table", &asked.tables, "Restore only this table (can be repeated)").offers(Offers::tables);
    verb.option("--into", &asked.into, "Restore the table under this name");
    verb.option("--overwrite", &asked.overwrite, "Replace existing values, even if they are newer than the backup");
    verb.option("--keep-existing", &asked.keep_existing,
                "Write only missing keys, including those removed more than limits.tombstone_grace ago")
        .excludes("--overwrite");
    verb.option(
        "--rights", &asked.rights,
        "Also restore permissions and the settings of existing tables; without --table, those of the cluster too");
    verb.flag_against("--no-revocations", asked.revocations, "Do not restore certificate revocations");
    verb.option("--dry-run", &asked.dry_run,
                "Read the whole backup and report what would change, without writing anything");
    verb.option("--changes", &asked.changes_file,
                "Write a list of the keys that differ or were removed, and the action taken for each, to this file")
        .offers(Offers::files);
    verb.option("--allow-missing", &asked.allow_missing,
                "Restore as much as possible from a damaged or partial backup");
    verb.flag_against("--no-verify", asked.verify, "Do not read the restored keys back to verify them");
    verb.flag_against("--no-resume", asked.resume,
                      "Start from the beginning instead of resuming an interrupted restore");
    verb.option("--state", &asked.state_file, "File that records progress for resuming (default: next to the backup)")
        .offers(Offers::files);
    backup::reader_options(verb, asked.work_directory, asked.daemon);
    verb.request_options(asked.options, Verb::Requests::write);
}

}  // namespace ashlar::cli
