// The command `backup verify` checks every file against the manifest, and every block against its own checksum.
#include <algorithm>

#include "backup/choice.h"
#include "backup/entry_stream.h"
#include "backup/file_check.h"
#include "backup/local_files.h"
#include "backup/place_options.h"
#include "backup/side_by_side.h"
#include "backup/this_cluster.h"
#include "common/daemon_program.h"
#include "common/signals.h"
#include "connection/session.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "output/progress.h"

namespace ashlar::cli {
namespace {

using namespace backup;
namespace json = boost::json;

constexpr std::size_t files_at_a_time = 4;

class Verification {
public:
    Verification(const BackupVerify& wanted, Store& store, const Manifest& manifest, Session& session)
        : wanted_(wanted), store_(store), manifest_(manifest), session_(session) {}

    Exit go();

private:
    struct Looked {
        const BackupNode* node = nullptr;
        const BackupFile* file = nullptr;
        FileState state;
    };
    bool is_local() const { return !store_.directory().empty(); }
    std::string program() const { return daemon_program(wanted_.daemon); }
    Result<Done> check_files();
    Result<Done> record_copies(const LocalFiles& copies);
    /// Has the storage engine verify each block. A file's checksum covers only the bytes that the node sent, so it
    /// cannot reveal damage that happened earlier, on the node's disk.
    Result<Done> check_blocks();
    Exit report() const;
    void report_json(const std::vector<std::string>& open) const;
    void report_text(const std::vector<std::string>& open) const;
    std::size_t count(FileState::Found found) const {
        return static_cast<std::size_t>(
            std::ranges::count(files_, found, [](const Looked& one) { return one.state.found; }));
    }

    const BackupVerify& wanted_;
    Store& store_;
    const Manifest& manifest_;
    Session& session_;
    std::vector<Looked> files_;
    std::string directory_;  ///< The local directory with the files. If empty, blocks cannot be checked.
    std::string summary_, unread_;
    std::vector<Damage> damage_;
    std::vector<std::string> uncounted_;  ///< The names of the nodes whose entry counts were not checked.
    std::int64_t keys_ = 0;
    bool reader_failed_ = false;
};

Result<Done> Verification::check_files() {
    for (const BackupNode& node : manifest_.nodes)
        for (const BackupFile& file : node.files) files_.push_back({&node, &file, {}});
    ByteProgress progress(session_.out, "read", manifest_.bytes());
    auto done = side_by_side(files_.size(), files_at_a_time, [&](std::size_t i, std::size_t) -> Result<Done> {
        files_[i].state = repeated(store_, [&] {
            return read_file(store_, *files_[i].file, [&](std::string_view piece) -> Result<Done> {
                progress.add(piece.size());
                return Done{};
            });
        });
        if (interrupted() != 0) return failed("interrupted");
        return Done{};
    });
    summary_ = progress.summary();
    return done;
}

/// Records the state of the files, which were verified while they were copied.
Result<Done> Verification::record_copies(const LocalFiles& copies) {
    directory_ = copies.directory();
    for (const BackupNode& node : manifest_.nodes) {
        for (const BackupFile& file : node.files) {
            auto bad = copies.bad().find(file.object);
            files_.push_back({&node, &file, bad == copies.bad().end() ? FileState() : bad->second});
        }
    }
    summary_ = "copied to " + directory_;
    return Done{};
}

Result<Done> Verification::check_blocks() {
    EntryStream::Wanted wanted;
    wanted.program = program();
    wanted.directory = directory_;
    for (const BackupTable& table : manifest_.tables) wanted.tables.insert(static_cast<std::uint32_t>(table.id));
    auto stream = EntryStream::open(manifest_, wanted);
    if (!stream) return stream.failure();
    Position at;
    import::Record record;
    for (;; ++keys_) {
        if (interrupted() != 0) return failed("interrupted");
        auto more = (*stream)->next(at, record);
        if (!more) return more.failure();
        if (!*more) break;
        if (keys_ % 1000 == 0) session_.out.progress(grouped(keys_) + " keys read");
    }
    session_.out.progress("");
    uncounted_ = (*stream)->uncounted();
    // Skip the nodes that have a damaged file, because those have been reported already.
    for (const Damage& one : (*stream)->damage())
        if (std::ranges::none_of(files_,
                                 [&](const Looked& file) { return !file.state.whole() && file.node->id == one.node; }))
            damage_.push_back(one);
    return Done{};
}

Exit Verification::go() {
    std::optional<LocalFiles> copies;
    Result<Done> done = Done{};
    if (is_local() || wanted_.work_directory.empty()) {
        directory_ = store_.directory();
        done = check_files();
    } else {
        auto made = LocalFiles::of(store_, manifest_, wanted_.work_directory, session_);
        done = made ? record_copies(copies.emplace(std::move(*made))) : Result<Done>(made.failure());
    }
    if (!done) return interrupted() != 0 ? interrupted_exit() : session_.fail(done.failure());
    if (directory_.empty())
        unread_ = "this requires a local copy of the files; specify a directory for it with --work-directory";
    if (count(FileState::Found::unreadable) > 0) unread_ = "some files could not be read";
    if (unread_.empty()) {
        done = check_blocks();
        if (copies) copies->remove(manifest_);
        if (interrupted() != 0) return interrupted_exit();
        reader_failed_ = !done;
        if (!done) unread_ = done.failure().sentence;
    }
    return report();
}

Exit Verification::report() const {
    std::set<std::string> nodes_out(manifest_.missing.begin(), manifest_.missing.end());
    const std::size_t unreadable = count(FileState::Found::unreadable),
                      bad = files_.size() - unreadable - count(FileState::Found::whole);
    for (const Looked& one : files_)
        if (!one.state.whole() && one.state.found != FileState::Found::unreadable) nodes_out.insert(one.node->name);
    for (const Damage& one : damage_)
        for (const BackupNode& node : manifest_.nodes)
            if (node.id == one.node) nodes_out.insert(node.name);
    const bool damaged = bad > 0 || !damage_.empty();
    const std::vector<std::string> open = uncovered(manifest_.tables, nodes_out.size());
    if (session_.json)
        report_json(open);
    else
        report_text(open);
    if (damaged) return Exit::failed;
    if (reader_failed_) {
        session_.out.complain("the backup was not verified, because its entries could not be read: " + escape(unread_));
        return Exit::unreachable;
    }
    if (unreadable == 0) return Exit::ok;
    session_.out.complain(std::to_string(unreadable) + " files could not be read and were not verified: try again");
    return Exit::unreachable;
}

void Verification::report_json(const std::vector<std::string>& open) const {
    auto document = json_document();
    document["backup"] = manifest_.id;
    document["cluster"] = manifest_.cluster;
    document["files"] = files_.size();
    document["bytes"] = manifest_.bytes();
    json::array bad, unreadable, blocks;
    for (const Looked& one : files_) {
        if (one.state.whole()) continue;
        (one.state.found == FileState::Found::unreadable ? unreadable : bad)
            .push_back({{"file", one.file->object}, {"node", one.node->name}, {"problem", one.state.why}});
    }
    for (const Damage& one : damage_)
        blocks.push_back({{"node", one.node}, {"blocks", one.blocks}, {"problem", one.detail}});
    document["bad"] = std::move(bad);
    document["unreadable"] = std::move(unreadable);
    document["damaged_blocks"] = std::move(blocks);
    document["blocks_checked"] = unread_.empty();
    document["counts_checked"] = unread_.empty() && uncounted_.empty();
    document["keys"] = keys_;
    document["tables_incomplete"] = json::value_from(open);
    session_.document(document);
}

void Verification::report_text(const std::vector<std::string>& open) const {
    Output& out = session_.out;
    for (const Looked& one : files_) {
        if (one.state.whole()) continue;
        const bool unread = one.state.found == FileState::Found::unreadable;
        out.line(out.paint(unread ? Colour::yellow : Colour::red, unread ? "unread " : "damaged") + "  " +
                 one.file->object + " of node " + escape(one.node->name) + ": " + escape(one.state.why));
    }
    for (const Damage& one : damage_) {
        auto node = std::ranges::find(manifest_.nodes, one.node, &BackupNode::id);
        out.line(out.paint(Colour::red, "damaged") + "  " +
                 (one.blocks == 0 || one.ended ? "files" : grouped(static_cast<std::int64_t>(one.blocks)) + " blocks") +
                 " of node " + escape(node == manifest_.nodes.end() ? one.node : node->name) +
                 (one.miscounted ? ": " : " (already damaged before the backup): ") + escape(one.detail));
    }
    const std::size_t unreadable = count(FileState::Found::unreadable);
    out.line("backup " + manifest_.id + " of cluster " + escape(manifest_.cluster) + ": " +
             std::to_string(files_.size()) + " files, " +
             std::to_string(files_.size() - unreadable - count(FileState::Found::whole)) + " damaged" +
             (unreadable == 0 ? "" : ", " + std::to_string(unreadable) + " not read") + " (" + summary_ + ")");
    out.line(unread_.empty() ? grouped(keys_) + (keys_ == 1 ? " key was" : " keys were") + " read from the backup"
                             : "The blocks in the files were not checked: " + escape(unread_));
    std::vector<std::string> whole;
    for (const BackupTable& table : manifest_.tables)
        if (std::ranges::find(open, table.name) == open.end()) whole.push_back(table.name);
    const bool damaged = files_.size() > unreadable + count(FileState::Found::whole) || !damage_.empty();
    if (unread_.empty() && !damaged)
        out.line(uncounted_.empty() ? "The number of entries matches the count that each node recorded"
                                    : "The entry counts of " + name_list(uncounted_) +
                                          " were not checked: this requires a backup taken without --no-count, and "
                                          "ashlar and ashlard 0.8.0 or later");
    if (damaged && !whole.empty())
        out.line("The replicas from the other nodes cover the damage: no acknowledged write is missing from " +
                 name_list(whole));
    if (!open.empty())
        out.line("Writes may be missing from " + name_list(open) + ": restore " + (open.size() == 1 ? "it" : "them") +
                 " from another backup, or take a new backup");
}

Exit run(const BackupVerify& wanted, Session& session) {
    watch_interrupts();
    auto store = open_store(wanted.place, false);
    if (!store) return session.fail(store.failure());
    auto found =
        find_backup(**store, {wanted.id, wanted.cluster}, wanted.id.empty() ? this_cluster(session) : std::nullopt);
    if (!found) return session.fail(found.failure());
    for (const std::string& other : found->passed_over) session.out.complain(escape(other));
    return Verification(wanted, **store, found->manifest, session).go();
}

}  // namespace

void add_backup_verify(Verb& ashlar) {
    Verb& verb = backup::verb(ashlar, "verify", "Read a whole backup and check it for damage");
    auto& asked = verb.does<BackupVerify>(run);
    backup::needs_place(verb, asked.place, asked.place.read, "--from-command");
    verb.option("backup", &asked.id, "Name of the backup (default: the newest)");
    backup::read_options(verb, asked.place);
    backup::cluster_option(verb, asked.cluster);
    backup::reader_options(
        verb, asked.work_directory, asked.daemon,
        "With external storage: copy the files to this directory so that their entries can be checked too");
}

}  // namespace ashlar::cli
