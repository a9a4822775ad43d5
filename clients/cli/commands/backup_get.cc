// The command `backup get` reads one key from a backup, without needing a cluster.
#include <algorithm>

#include "backup/choice.h"
#include "backup/entry_stream.h"
#include "backup/local_files.h"
#include "backup/place_options.h"
#include "backup/this_cluster.h"
#include "commands/printed_value.h"
#include "common/daemon_program.h"
#include "common/signals.h"
#include "output/byte_text.h"
#include "output/columns.h"
#include "output/json_output.h"
#include "output/output_file.h"

namespace ashlar::cli {
namespace {

using namespace backup;

constexpr std::size_t shown_most = 240;

struct BackedUpKey {
    std::vector<import::Value> values;
    std::vector<Damage> damage;
};

Result<BackedUpKey> look_up(const BackupGet& wanted, const Manifest& manifest, const BackupTable& table,
                            const std::string& directory) {
    EntryStream::Wanted entries;
    entries.program = daemon_program(wanted.daemon);
    entries.directory = directory;
    entries.tables.insert(static_cast<std::uint32_t>(table.id));
    entries.key = wanted.key;
    auto stream = EntryStream::open(manifest, entries);
    if (!stream) return stream.failure();
    BackedUpKey out;
    Position at;
    import::Record record;
    while (true) {
        auto more = (*stream)->next(at, record);
        if (!more) return more.failure();
        if (!*more) break;
        out.values = std::move(record.values);
    }
    out.damage = (*stream)->damage();
    return out;
}

thrift::VersionValue version_of(const import::Value& value) {
    thrift::VersionValue out;
    out.value = value.bytes;
    out.written_us = value.written_us.value_or(0);
    if (value.expires_us) out.__set_expires_us(*value.expires_us);
    if (!value.kind.empty()) out.__set_kind(value.kind);
    return out;
}

void print_json(const BackupGet& wanted, const Found& found, const BackedUpKey& answer, Session& session) {
    auto document = json_document();
    document["backup"] = found.manifest.id;
    document["cluster"] = found.manifest.cluster;
    document["cluster_id"] = found.manifest.cluster_id;
    document["table"] = wanted.table;
    add_bytes(document, "key", wanted.key);
    document["found"] = !answer.values.empty();
    document["siblings"] = answer.values.size();
    boost::json::array& values = document["values"].emplace_array();
    for (const import::Value& value : answer.values) {
        boost::json::object one = json_version(version_of(value));
        for (const char* unknown : {"dot", "node", "counter"}) one.erase(unknown);
        values.push_back(std::move(one));
    }
    document["tables_incomplete"] = boost::json::value_from(found.lacks);
    document["damaged_nodes"] = answer.damage.size();
    session.document(document);
}

/// Prints a table of the siblings. Unless standard output is a terminal, the table goes to standard error, because a
/// script expects a single value.
void print_all(const BackedUpKey& answer, Session& session) {
    auto print_line = [&out = session.out](std::string_view text) {
        out.to_terminal() ? out.line(text) : out.remark(text);
    };
    SideBySide columns({"VALUE", "BYTES", "WRITTEN", "EXPIRES"});
    for (std::size_t i = 0; i < answer.values.size(); ++i) {
        const import::Value& value = answer.values[i];
        columns.add("SIBLING " + std::to_string(i + 1),
                    {session.shown(value.bytes, shown_most), std::to_string(value.bytes.size()),
                     utc_time(value.written_us.value_or(0)), value.expires_us ? utc_time(*value.expires_us) : "never"});
    }
    for (const std::string& line : columns.lines(session.out.width())) print_line(line);
    print_line("Use --sibling N to print one of these values.");
}

Result<Done> write_file(const std::string& path, const std::string& value) {
    auto file = OutputFile::open(path);
    if (!file) return file.failure();
    if (auto written = (*file)->write(value); !written) return written;
    return (*file)->finish();
}

/// Reports that the key is not in the backup, with the reasons why another backup may have it.
Exit report_missing(const BackupGet& wanted, const Found& found, const BackedUpKey& answer, Session& session) {
    std::string why = ". An older backup may contain the key (see ashlar backup list)";
    const bool open = std::ranges::find(found.lacks, wanted.table) != found.lacks.end();
    if (open) why = ", which may lack writes to this table" + why;
    if (!answer.damage.empty()) why = ", which has damaged files (see ashlar backup verify)" + why;
    session.out.complain("\"" + session.shown(wanted.key) + "\" is not in table " + escape(wanted.table) +
                         " of backup " + found.manifest.id + why);
    return Exit::not_found;
}

Exit report(const BackupGet& wanted, const Found& found, const BackedUpKey& answer, Session& session) {
    const std::vector<import::Value>& values = answer.values;
    if (session.json) print_json(wanted, found, answer, session);
    if (values.empty()) return session.json ? Exit::not_found : report_missing(wanted, found, answer, session);
    if (wanted.sibling > values.size())
        return session.fail(failed("there is no sibling " + std::to_string(wanted.sibling) + ": the backup has " +
                                   std::to_string(values.size())));
    const bool has_one_value = values.size() == 1 || wanted.sibling > 0;
    const import::Value& value = values[std::max<std::size_t>(wanted.sibling, 1) - 1];
    if (has_one_value && !wanted.output_file.empty())
        if (auto written = write_file(wanted.output_file, value.bytes); !written)
            return session.fail(written.failure());
    if (!answer.damage.empty())
        session.out.complain("some files of backup " + found.manifest.id +
                             " are damaged and may have contained a newer value (see ashlar backup verify)");
    if (!session.json) {
        session.out.remark("(written " + utc_time(value.written_us.value_or(0)) + ", from backup " + found.manifest.id +
                           " of cluster " + escape(found.manifest.cluster) +
                           (found.whose.empty() ? "" : ", " + found.whose) + ")");
        if (!has_one_value)
            print_all(answer, session);
        else if (wanted.output_file.empty())
            print_value(value.bytes, session);
    }
    const bool is_ambiguous =
        !has_one_value && !session.json && (!wanted.output_file.empty() || !session.out.to_terminal());
    return is_ambiguous || (values.size() > 1 && wanted.strict) ? Exit::conflict : Exit::ok;
}

/// Names other backups that may have the key, if the newest one seems to have been taken after a loss of data.
void name_other_backups(const BackupGet& wanted, Store& store, const std::optional<ThisCluster>& here,
                        Session& session) {
    if (!wanted.id.empty() || session.json) return;
    const auto found = find_backup(store, {"", wanted.cluster, true, true, {wanted.table}}, here);
    if (!found && found.failure().exit == Exit::usage) static_cast<void>(session.fail(found.failure()));
}

Exit run(const BackupGet& wanted, Session& session) {
    watch_interrupts();
    auto store = open_store(wanted.place, false);
    if (!store) return session.fail(store.failure());
    const std::optional<ThisCluster> here = wanted.id.empty() ? this_cluster(session) : std::nullopt;
    auto found = find_backup(**store, {wanted.id, wanted.cluster, true, false, {wanted.table}}, here);
    if (!found) return session.fail(found.failure());
    for (const std::string& other : found->passed_over) session.out.complain(escape(other));
    const BackupTable* table = found->manifest.table(wanted.table);
    if (table == nullptr) {
        const Exit exit = session.fail(found->manifest.without_table(wanted.table));
        name_other_backups(wanted, **store, here, session);
        return exit;
    }
    auto files = LocalFiles::of(**store, found->manifest, wanted.work_directory, session);
    if (interrupted() != 0) return interrupted_exit();
    if (!files) return session.fail(files.failure());
    auto answer = look_up(wanted, found->manifest, *table, files->directory());
    files->remove(found->manifest);
    if (!answer) return session.fail(answer.failure());
    const Exit exit = report(wanted, *found, *answer, session);
    if (exit == Exit::not_found) name_other_backups(wanted, **store, here, session);
    return exit;
}

}  // namespace

void add_backup_get(Verb& ashlar) {
    Verb& verb = backup::verb(ashlar, "get", "Print the value of a key from a backup");
    auto& asked = verb.does<BackupGet>(run);
    verb.footer =
        "The cluster is not changed. To write the value back, save it with --output and run\n"
        "`ashlar put KEY --file FILE`.";
    backup::needs_place(verb, asked.place, asked.place.read, "--from-command");
    verb.key(asked.key);
    verb.option("backup", &asked.id, "Name of the backup (default: the newest complete backup of this cluster)");
    verb.table(asked.table);
    verb.option("-o,--output", &asked.output_file, "File to write the value to (default: standard output)")
        .offers(Offers::files);
    verb.number("--sibling", asked.sibling, "Print only the Nth sibling, counting from 1", 1);
    verb.option("--strict", &asked.strict, "Exit with code 6 if the key has siblings");
    backup::read_options(verb, asked.place);
    backup::cluster_option(verb, asked.cluster);
    backup::reader_options(verb, asked.work_directory, asked.daemon);
}

}  // namespace ashlar::cli
