// The command `backup create` takes a checkpoint of every node and copies the files that no earlier backup has.
#include <algorithm>
#include <functional>
#include <memory>
#include <set>

#include "arguments/duration.h"
#include "ashlar/version.h"
#include "backup/catalogue.h"
#include "backup/coverage.h"
#include "backup/entry_counts.h"
#include "backup/kept_rights.h"
#include "backup/node_checkpoint.h"
#include "backup/place_options.h"
#include "backup/side_by_side.h"
#include "backup/transfer.h"
#include "backup/unfinished_list.h"
#include "common/signals.h"
#include "connection/jobs.h"
#include "import/batch.h"
#include "output/byte_text.h"
#include "output/json_output.h"
#include "output/progress.h"
#include "settings/table_facts.h"

namespace ashlar::cli {
namespace {

using namespace backup;
using Client = thrift::AshlarAdminClient;

/// How often to try creating the checkpoints, which must be repeated if the ring changes meanwhile.
constexpr int attempts = 5;

std::string called(const thrift::StatusResponse& node) {
    return escape(node.cluster + (node.cluster_id.empty() ? "" : " (" + node.cluster_id + ")"));
}

/// Whether two nodes belong to different clusters. Clusters may share a name, so their IDs are compared too if known.
bool is_other_cluster(const thrift::StatusResponse& node, const thrift::StatusResponse& than) {
    return node.cluster != than.cluster ||
           (!node.cluster_id.empty() && !than.cluster_id.empty() && node.cluster_id != than.cluster_id);
}

class Creation {
public:
    Creation(const BackupCreate& wanted, Session& session) : wanted_(wanted), session_(session), nodes_(session) {}

    Exit go();

private:
    Result<Done> prepare();
    Result<Done> look_at_tables();
    Result<Done> check_missing_nodes();
    Result<Done> make_checkpoints();
    Result<Done> same_epoch(bool& same);
    Result<Done> list_files();
    Result<Done> look_at_nodes();
    Result<Done> check_shared(Transfer& transfer);
    Result<Done> copy_all();
    Result<Done> verify_new_files(Transfer& transfer);
    Result<Done> keep_checkpoints();
    Result<Done> keep_checkpoints_during(const std::function<Result<Done>()>& upload);
    Result<Done> finish();
    void report() const;

    const BackupCreate& wanted_;
    Session& session_;
    Errands nodes_;
    std::unique_ptr<Store> store_;
    Contents contents_;
    std::map<std::string, BackupFile> known_;
    std::vector<NodeCheckpoint> checkpoints_;
    std::vector<Job> jobs_;
    Manifest manifest_;
    Cluster cluster_;
    std::unique_ptr<ByteProgress> progress_;
    std::uint64_t copied_ = 0;
    std::string summary_;
    bool found_damage_ = false;             ///< A node found unreadable blocks on its disk.
    std::unique_ptr<UnfinishedList> list_;  ///< Set while files are being copied.
};

Exit Creation::go() {
    watch_interrupts();
    auto done = prepare();
    if (done) done = make_checkpoints();
    if (done) done = list_files();
    if (done) done = copy_all();
    if (done) done = finish();
    progress_.reset();
    // Nodes report the time of the last complete backup as a metric. A partial backup must not update that time, or it
    // would silence the alert about missing backups.
    const bool whole = done && uncovered(manifest_.tables, manifest_.missing.size()).empty();
    for (NodeCheckpoint& checkpoint : checkpoints_) checkpoint.remove(whole);
    checkpoints_.clear();
    if (!done && list_) interrupted() != 0 ? list_->pause() : list_->give_up();
    if (interrupted() != 0) {
        session_.out.complain("interrupted: run the same command again to copy the remaining files");
        return interrupted_exit();
    }
    if (!done) return session_.fail(done.failure());
    report();
    if (whole || !found_damage_ || wanted_.allow_missing) return Exit::ok;
    session_.out.complain(
        "the backup was kept, but may lack writes to " +
        name_list(uncovered(manifest_.tables, manifest_.missing.size())) +
        ". Repair the damage (ashlar scrub) and back up again, or accept the partial backup with --allow-missing");
    return Exit::failed;
}

Result<Done> Creation::prepare() {
    auto store = open_store(wanted_.place, true);
    if (!store) return store.failure();
    store_ = std::move(*store);
    auto contents = contents_of(*store_);
    if (!contents) return contents.failure();
    contents_ = std::move(*contents);
    if (auto done = nodes_.gather(wanted_.discover); !done) return done;
    const thrift::StatusResponse& first = nodes_.nodes().front().status;
    if (first.epoch == 0)
        return failed(
            "the cluster has not formed a ring yet, so there is nothing to back up. Run `ashlar status` to see why");
    for (const Asked& node : nodes_.nodes())
        if (is_other_cluster(node.status, first))
            return misused("--admin lists nodes of two different clusters, " + called(first) + " and " +
                           called(node.status) + ": back up each cluster separately");
    manifest_.version = ASHLAR_VERSION;
    manifest_.cluster = first.cluster;
    for (const Asked& node : nodes_.nodes())
        if (!node.status.cluster_id.empty()) manifest_.cluster_id = node.status.cluster_id;
    cluster_ = {manifest_.cluster, manifest_.cluster_id, {}, {}};
    for (const thrift::RingMember& member : first.members) cluster_.nodes.insert(member.node);
    manifest_.began_us = import::now_us();
    manifest_.id = backup_id(manifest_.began_us);
    if (auto done = look_at_tables(); !done) return done;
    if (auto done = check_missing_nodes(); !done) return done;
    if (!store_->can_read()) return Done{};
    auto known = known_files(*store_, contents_, cluster_);
    if (!known) return known.failure();
    known_ = std::move(*known);
    return Done{};
}

/// Records the table definitions in the manifest. This runs before the checkpoints are taken.
Result<Done> Creation::look_at_tables() {
    const std::optional<RingNodes> ring = nodes_of(session_);
    auto tables = nodes_.nodes().front().link->ask(Repeat::never, &Client::describe_tables);
    if (!tables) return tables.failure();
    for (const thrift::TableDescription& table : tables->tables) {
        const std::vector<Copies> replicas = copies_of(table, ring);
        BackupTable& into = manifest_.tables.emplace_back();
        into = {table.id, table.name, table.resolver, copies_when_acknowledged(table, replicas), json_settings(table)};
        into.replicas = 0;
        for (const Copies& some : replicas) into.replicas += some.there;
    }
    if (!tables->__isset.node) return Done{};  // The node is too old to support permissions.
    const auto cluster = nodes_.nodes().front().link->ask(Repeat::never, &Client::describe_cluster);
    if (!cluster) return cluster.failure();
    AllRights rights{settings_of(*cluster), {}};
    for (const thrift::TableDescription& table : tables->tables) rights.tables[table.name] = settings_of(table);
    keep_rights(rights, manifest_);
    return Done{};
}

/// Checks whether acknowledged writes may exist only on nodes that are left out of the backup or are still rebuilding.
Result<Done> Creation::check_missing_nodes() {
    const std::vector<std::string> absent = nodes_.left_out("", false);
    std::set<std::string> out(absent.begin(), absent.end());
    for (const thrift::NodeStanding& node : nodes_.nodes().front().status.nodes)
        if (node.member && node.refilling_milli > 0) out.insert(node.name);
    manifest_.missing.assign(out.begin(), out.end());
    if (out.empty()) return Done{};
    const std::string who = name_list(manifest_.missing) + (out.size() == 1 ? " is" : " are") +
                            " missing from the backup or still rebuilding";
    const std::vector<std::string> open = uncovered(manifest_.tables, out.size());
    if (open.empty()) {
        session_.out.remark(
            "(" + who +
            ". Every write that was acknowledged at its table's consistency level is also on another node)");
        return Done{};
    }
    const std::string lacks = who + ": writes to " + name_list(open) + " may not be on any other node";
    if (!wanted_.allow_missing)
        return failed(lacks +
                      ". Start any nodes that are down, list those that were not found in --admin, or use "
                      "--allow-missing to take a partial backup");
    session_.out.remark("(" + lacks + ")");
    return Done{};
}

Result<Done> Creation::make_checkpoints() {
    for (int i = 0; i < attempts; ++i) {
        checkpoints_.clear();
        session_.out.progress("creating a checkpoint on each node");
        for (Asked& node : nodes_.nodes()) {
            checkpoints_.emplace_back(node);
            if (auto begun = checkpoints_.back().begin(wanted_.count); !begun) return begun;
        }
        for (NodeCheckpoint& checkpoint : checkpoints_)
            if (auto ready = checkpoint.wait_until_ready(); !ready) return ready;
        session_.out.progress("");
        bool same = false;
        if (auto asked = same_epoch(same); !asked) return asked;
        if (same) return Done{};
    }
    return failed("the ring changed during each of " + std::to_string(attempts) +
                  " attempts to create checkpoints. Wait for rebalancing to finish (ashlar cluster status) or pause it "
                  "(ashlar cluster pause), then back up again");
}

/// Sets `same` if the ring did not change. Data that moved between two nodes' checkpoints could be missing from both.
Result<Done> Creation::same_epoch(bool& same) {
    same = true;
    for (Asked& node : nodes_.nodes()) {
        const std::int64_t before = node.status.epoch;
        if (auto asked = nodes_.refresh(node); !asked) return asked;
        same = same && node.status.epoch == before;
    }
    for (const Asked& node : nodes_.nodes()) same = same && node.status.epoch == nodes_.nodes().front().status.epoch;
    return Done{};
}

/// Creates a job for each checkpoint file, and reuses the stored file if an earlier backup has it.
Result<Done> Creation::list_files() {
    if (auto done = look_at_nodes(); !done) return done;
    for (std::size_t i = 0; i < checkpoints_.size(); ++i) {
        const thrift::StatusResponse& node = checkpoints_[i].node();
        for (const thrift::CheckpointFile& file : checkpoints_[i].files()) {
            Job& job = jobs_.emplace_back(Job{i, file, {}});
            job.file.name = file.name;
            job.file.bytes = static_cast<std::uint64_t>(file.bytes);
            job.file.mark = file.mark;
            if (!is_plain_name(job.file.identity(node.node)))
                return failed("node " + node.name + " has a file whose name is not valid in a backup: " + file.name);
            auto known = known_.find(job.file.identity(node.node));
            if (known == known_.end()) continue;
            job.file.object = known->second.object;
            job.file.checksum = known->second.checksum;
            job.file.stored_bytes = known->second.stored_bytes;
            job.file.read_us = known->second.read_us;
        }
    }
    return Done{};
}

/// Records each node in the manifest, and estimates the size of each table.
Result<Done> Creation::look_at_nodes() {
    std::map<std::int64_t, std::uint64_t> bytes;
    bool known = true;
    for (std::size_t i = 0; i < checkpoints_.size(); ++i) {
        const thrift::StatusResponse& node = checkpoints_[i].node();
        BackupNode& into = manifest_.nodes.emplace_back();
        into.id = node.node;
        into.name = node.name;
        for (const thrift::NodeStanding& one : node.nodes)
            if (one.node == node.node) into.datacentre = one.datacentre;
        into.form = checkpoints_[i].form();
        auto tables = nodes_.nodes()[i].link->ask(Repeat::never, &Client::describe_tables);
        if (!tables) return tables.failure();
        into.engine = checkpoints_[i].engine();
        // Nodes before 0.8.0 name their engine only per table. If this guess is wrong, ashlard tries the others.
        if (into.engine.empty()) into.engine = tables->tables.empty() ? "unknown" : tables->tables.front().engine;
        for (const thrift::TableDescription& table : tables->tables) {
            known = known && table.__isset.bytes_here;
            bytes[table.id] += static_cast<std::uint64_t>(std::max<std::int64_t>(table.bytes_here, 0));
        }
    }
    for (BackupTable& table : manifest_.tables)
        if (known) table.bytes_once = bytes[table.id] / static_cast<std::uint64_t>(std::max(table.replicas, 1));
    return Done{};
}

/// Keeps all checkpoints alive. Call this while files are copied or checked, because a slow storage command may take
/// longer for one file than a node keeps an idle checkpoint.
Result<Done> Creation::keep_checkpoints() {
    for (NodeCheckpoint& one : checkpoints_)
        if (auto kept = one.keep_alive(); !kept) return kept;
    return Done{};
}

Result<Done> Creation::keep_checkpoints_during(const std::function<Result<Done>()>& upload) {
    return side_by_side(
        1, 1, [&](std::size_t, std::size_t) { return upload(); }, [this] { return keep_checkpoints(); });
}

/// Reads back some of the files that are reused from earlier backups, and schedules the damaged ones to be copied
/// again.
Result<Done> Creation::check_shared(Transfer& transfer) {
    std::vector<Job*> shared;
    for (Job& job : jobs_)
        if (!job.file.object.empty()) shared.push_back(&job);
    auto bad = transfer.check(shared, wanted_.reread_bytes, [this] { return keep_checkpoints(); });
    if (!bad) return bad.failure();
    for (const Transfer::Bad& one : *bad) {
        session_.out.complain(one.job->file.object + " in " + store_->text() + " is damaged: " + escape(one.why) +
                              ". This backup copies the file again, but older backups that use it are affected (see "
                              "ashlar backup verify)");
        one.job->file.object.clear();
    }
    return Done{};
}

Result<Done> Creation::copy_all() {
    Transfer transfer(*store_, session_, checkpoints_, wanted_.transfers);
    if (auto done = check_shared(transfer); !done) return done;
    std::uint64_t new_bytes = 0;
    std::vector<Job*> open;
    for (Job& job : jobs_) {
        if (!job.file.object.empty()) {
            manifest_.nodes[job.node].files.push_back(job.file);
            continue;
        }
        new_bytes += job.file.bytes;
        open.push_back(&job);
    }
    if (auto room = store_->check_room(new_bytes); !room) return room;
    progress_ = std::make_unique<ByteProgress>(session_.out, "copied", new_bytes);
    // Once the unfinished manifest is stored, `backup prune` and `backup delete` spare the files of these nodes.
    list_ = std::make_unique<UnfinishedList>(*store_, manifest_);
    if (auto done = keep_checkpoints_during([this] { return list_->begin(); }); !done) return done;
    auto copied = [this](Job& job) { return list_->add(job.node, job.file); };
    auto meanwhile = [this]() -> Result<Done> {
        auto kept = keep_checkpoints();
        return kept ? keep_checkpoints_during([this] { return list_->refresh_if_due(); }) : kept;
    };
    if (auto done = transfer.copy(open, *progress_, copied, meanwhile); !done) return done;
    copied_ = new_bytes;
    summary_ = progress_->summary();
    const auto damaged = collect_entry_counts(checkpoints_, manifest_, session_.out, meanwhile);
    if (!damaged) return damaged.failure();
    found_damage_ = *damaged;
    return verify_new_files(transfer);
}

/// Checks that the store lists every file. New files in external storage are also read back, up to the --reread limit,
/// because a command's exit code may hide a failure.
Result<Done> Creation::verify_new_files(Transfer& transfer) {
    auto there = contents_of(*store_);
    if (!there) return there.failure();
    std::vector<Job*> fresh;
    for (Job& job : jobs_) {
        if (!there->listed) break;
        const auto at = there->names.find(job.file.object);
        // Somebody may have deleted an older backup, and with it files that this one shares.
        if (at == there->names.end())
            return failed(job.file.object + (job.copied ? " was stored, but is missing from " : " was removed from ") +
                          store_->text() +
                          (job.copied ? ": --to-command reported success although it failed"
                                      : " during the backup: run the same command again to copy the missing files"));
        if (at->second == std::uint64_t{0} && job.file.bytes > 0)
            return failed(job.file.object + " is empty in " + store_->text() +
                          ": --to-command reported success although it failed; check each program in its pipeline");
        if (store_->directory().empty()) job.file.stored_bytes = at->second;
    }
    contents_ = std::move(*there);
    if (store_->directory().empty() && store_->can_read()) {
        for (Job& job : jobs_)
            if (job.copied) fresh.push_back(&job);
        auto bad = transfer.check(fresh, wanted_.reread_bytes, [this] { return keep_checkpoints(); });
        if (!bad) return bad.failure();
        if (!bad->empty())
            return failed(
                bad->front().job->file.object + " was stored, but failed the read-back check: " + bad->front().why +
                ". Either --to-command hides its failures, or --from-command does not read what --to-command wrote");
    }
    for (BackupNode& node : manifest_.nodes) node.files.clear();
    for (const Job& job : jobs_) manifest_.nodes[job.node].files.push_back(job.file);
    return Done{};
}

Result<Done> Creation::finish() {
    manifest_.ended_us = import::now_us();
    const std::string name = manifest_.id + std::string(complete_end);
    if (auto written = store_text(*store_, name, manifest_text(manifest_)); !written) return written;
    if (store_->can_read()) {
        auto back = store_->read_whole(name, manifest_bytes_max);
        const std::string why = !back                               ? back.failure().sentence
                                : *back != manifest_text(manifest_) ? "the data read back differs from what was written"
                                                                    : "";
        if (!why.empty()) {
            if (store_->can_remove()) static_cast<void>(store_->remove(name));
            return failed("the backup manifest " + name + " was not stored correctly in " + store_->text() + ": " +
                          why + ". Check that --to-command does not hide its failures");
        }
    }
    list_.reset();
    // This backup supersedes the cluster's unfinished ones. If the store cannot delete, `backup list` keeps showing
    // them.
    for (const std::string& old_name : contents_.unfinished) {
        if (!store_->can_remove() || !contents_.names.contains(old_name)) continue;
        auto old = read_manifest(*store_, old_name);
        // A manifest that was written after this backup began belongs to another backup that is still running.
        const bool is_own = old_name == manifest_.id + std::string(unfinished_end);
        if (old && cluster_.has(*old) && (is_own || old->ended_us <= manifest_.began_us))
            static_cast<void>(store_->remove(old_name));
    }
    return Done{};
}

void Creation::report() const {
    if (session_.json) {
        auto document = json_document();
        document["backup"] = manifest_.id;
        document["cluster"] = manifest_.cluster;
        document["cluster_id"] = manifest_.cluster_id;
        document["nodes"] = manifest_.nodes.size();
        document["tables"] = manifest_.tables.size();
        document["bytes"] = manifest_.bytes();
        if (const auto entries = manifest_.entries()) document["entries"] = *entries;
        document["bytes_copied"] = copied_;
        document["missing"] = boost::json::value_from(manifest_.missing);
        return session_.document(document);
    }
    session_.out.line(session_.out.paint(Colour::bold, "backup " + manifest_.id) + " of cluster " +
                      escape(manifest_.cluster) + ": " + std::to_string(manifest_.nodes.size()) +
                      (manifest_.nodes.size() == 1 ? " node, " : " nodes, ") + std::to_string(manifest_.tables.size()) +
                      (manifest_.tables.size() == 1 ? " table, " : " tables, ") +
                      byte_size(static_cast<double>(manifest_.bytes())) + " (copied " + summary_ + ")");
    session_.out.line("The backup contains every write that was acknowledged before " +
                      utc_time(manifest_.began_us).substr(0, 19) + "Z" +
                      (manifest_.missing.empty() ? "." : " and reached one of the nodes in the backup."));
}

Exit run(const BackupCreate& wanted, Session& session) {
    if (const auto warning = backup::remote_warning(wanted.place.directory)) session.out.complain(*warning);
    return Creation(wanted, session).go();
}

}  // namespace

void add_backup_create(Verb& ashlar) {
    Verb& verb = backup::verb(ashlar, "create", "Back up all tables while the cluster stays online");
    auto& asked = verb.does<BackupCreate>(run);
    verb.footer =
        std::string(
            "Backs up every node of the cluster, copying only the files that no earlier backup contains.\n"
            "With external storage, all files are copied unless --list-command and --from-command are set.\n") +
        backup::about_commands;
    backup::needs_place(verb, asked.place, asked.place.write, "--to-command");
    verb.option("--to", &asked.place.directory, "Directory to store the backups in")
        .or_variable("ASHLAR_BACKUP_DIRECTORY")
        .offers(Offers::files);
    verb.option("--to-command", &asked.place.write, "Shell command that stores its standard input as one backup file")
        .or_variable("ASHLAR_BACKUP_TO_COMMAND");
    backup::read_commands(verb, asked.place);
    backup::delete_command(verb, asked.place);
    verb.option("--allow-missing", &asked.allow_missing,
                "Take the backup even if some writes may exist only on unreachable nodes");
    verb.flag_against("--no-discover", asked.discover, "Back up only the nodes that are listed in --admin");
    verb.flag_against("--no-count", asked.count, "Skip counting each node's entries, which reads all of its data");
    verb.number("--transfers", asked.transfers, "Number of files to copy in parallel", 1, 64);
    const auto reread = [&asked](const std::string& typed) {
        const auto bytes = parse_bytes(typed);
        if (!bytes) return "'" + typed + "' is not a valid size (example: 10G)";
        asked.reread_bytes = static_cast<std::uint64_t>(*bytes);
        return std::string();
    };
    verb.option("--reread", reread, "Amount of stored backup data to read back and check for damage (default: 1G)")
        .called("SIZE");
}

}  // namespace ashlar::cli
