// The command `backup prune` deletes one cluster's old backups and the remains of abandoned ones.
#include <algorithm>

#include "backup/catalogue.h"
#include "backup/deletion.h"
#include "backup/place_options.h"
#include "backup/retention.h"
#include "backup/this_cluster.h"
#include "connection/session.h"
#include "import/batch.h"
#include "output/byte_text.h"
#include "output/json_output.h"

namespace ashlar::cli {
namespace {

using namespace backup;
namespace json = boost::json;

class Pruning {
public:
    Pruning(const BackupPrune& wanted, Store& store, const Contents& contents, Session& session)
        : wanted_(wanted),
          store_(store),
          contents_(contents),
          manifests_(store, contents),
          session_(session),
          cluster_(this_cluster(session)),
          clusters_(cluster_) {}

    Exit go();

private:
    struct Held {
        std::string id;
        std::size_t cluster = 0;
        bool whole = false;
        bool named = true;  ///< False if the backup's release recorded no cluster ID.
        bool empty = false;
    };
    void look();
    Result<std::optional<std::size_t>> whose() const;
    void judge(std::size_t cluster);
    Exit report(std::int64_t files) const;

    const BackupPrune& wanted_;
    Store& store_;
    const Contents& contents_;
    Manifests manifests_;
    Session& session_;
    std::optional<ThisCluster> cluster_;
    Clusters clusters_;
    std::vector<Held> held_;
    std::set<std::string> stay_, go_;
    std::string whole_;  ///< The ID of the newest backup that lacks no writes.
    std::size_t unnamed_ = 0, others_ = 0;
};

void Pruning::look() {
    for (auto name = contents_.complete.rbegin(); name != contents_.complete.rend(); ++name) {
        // An unreadable backup must not count towards those that are kept.
        const auto& manifest = manifests_[*name].manifest;
        if (!manifest) continue;
        held_.push_back({manifest->id, clusters_.add(*manifest), manifests_[*name].is_whole,
                         !manifest->cluster_id.empty(), manifest->entries() == std::uint64_t{0}});
    }
}

/// Returns the cluster whose backups to prune. A retention policy never applies to several clusters at once.
Result<std::optional<std::size_t>> Pruning::whose() const {
    if (!wanted_.cluster.empty()) return clusters_.named(wanted_.cluster);
    if (clusters_.here()) return clusters_.here();
    const std::vector<std::size_t> found = clusters_.found();
    if (found.size() > 1)
        return misused("nothing was deleted: " + store_.text() + " contains backups of " + clusters_.text(found) +
                       ", and no node is reachable to identify the current cluster. Choose one with --cluster");
    return found.empty() ? std::optional<std::size_t>() : found.front();
}

void Pruning::judge(std::size_t cluster) {
    std::vector<std::string> all, whole, filled, whole_and_filled;
    for (const Held& one : held_) {
        if (one.cluster != cluster) continue;
        all.push_back(one.id);
        if (one.whole) whole.push_back(one.id);
        if (!one.empty) filled.push_back(one.id);
        if (!one.empty && one.whole) whole_and_filled.push_back(one.id);
        if (!one.named) ++unnamed_;
    }
    stay_ = kept(all, whole, wanted_);
    // A cluster that has lost its data produces empty backups, which must not displace the last ones with data.
    if (!filled.empty()) stay_.insert(filled.front());
    if (!whole_and_filled.empty()) stay_.insert(whole_and_filled.front());
    if (!whole.empty()) whole_ = whole.front();
    for (const std::string& id : all)
        if (!stay_.contains(id)) go_.insert(id);
    for (const std::string& name : contents_.unfinished) {
        const auto& manifest = manifests_[name].manifest;
        if (manifest && clusters_[cluster].has(*manifest) && !is_being_made(*manifest, import::now_us()))
            go_.insert(manifest->id);
    }
}

Exit Pruning::go() {
    look();
    const auto cluster = whose();
    if (!cluster) return session_.fail(cluster.failure());
    if (*cluster) judge(**cluster);
    others_ =
        held_.size() - stay_.size() -
        static_cast<std::size_t>(std::ranges::count_if(held_, [&](const Held& one) { return go_.contains(one.id); }));
    go_.merge(broken_backups(manifests_, *cluster ? clusters_[**cluster] : Cluster(), whole_));
    std::int64_t files = 0;
    if (!go_.empty() && !wanted_.dry_run) {
        auto count = delete_backups(manifests_, go_);
        if (!count) return session_.fail(count.failure());
        files = *count;
    } else if (!wanted_.dry_run) {
        if (auto freed = store_.free_space(); !freed) return session_.fail(freed.failure());
    }
    return report(files);
}

Exit Pruning::report(std::int64_t files) const {
    if (session_.json) {
        auto document = json_document();
        document["dry_run"] = wanted_.dry_run;
        document["kept"] = json::value_from(stay_);
        document["deleted"] = json::value_from(go_);
        document["files"] = files;
        document["of_others"] = others_;
        session_.document(document);
        return Exit::ok;
    }
    Output& out = session_.out;
    if (unnamed_ > 0)
        out.line(counted(unnamed_, "backup") + " without a cluster ID " + (unnamed_ == 1 ? "was" : "were") +
                 " matched by cluster name and nodes");
    for (const std::string& id : go_) out.line((wanted_.dry_run ? "would delete backup " : "deleted backup ") + id);
    out.line(counted(stay_.size(), "backup") + (stay_.size() == 1 ? " is" : " are") + " kept, " +
             std::to_string(go_.size()) + (wanted_.dry_run ? " would be deleted" : " deleted") +
             (wanted_.dry_run ? "" : " along with " + grouped(files) + " files that no other backup needs"));
    if (others_ > 0)
        out.line(counted(others_, "backup") + " of other clusters " +
                 (others_ == 1 ? "was not touched" : "were not touched") + " (see ashlar backup list)");
    return Exit::ok;
}

Exit run(const BackupPrune& wanted, Session& session) {
    auto store = open_store(wanted.place, false);
    if (!store) return session.fail(store.failure());
    auto contents = contents_of(**store);
    if (!contents) return session.fail(contents.failure());
    return Pruning(wanted, **store, *contents, session).go();
}

}  // namespace

void add_backup_prune(Verb& ashlar) {
    Verb& verb = backup::verb(ashlar, "prune", "Delete old backups according to a retention policy");
    auto& asked = verb.does<BackupPrune>(run);
    verb.footer =
        "Prunes only the backups of the cluster at --endpoints. A backup is kept if any --keep rule selects\n"
        "it. Days, weeks and months are in UTC, and only those that have a backup are counted. A complete\n"
        "backup is never deleted to make room for a partial one. Abandoned unfinished backups are deleted.";
    backup::needs_place(verb, asked.place, asked.place.list, "--list-command");
    constexpr std::int64_t most = std::numeric_limits<std::uint32_t>::max();
    verb.number("--keep-last", asked.last, "Keep the N newest backups", 0, most);
    verb.number("--keep-daily", asked.daily, "Keep the newest backup of each of the last N days", 0, most);
    verb.number("--keep-weekly", asked.weekly, "Keep the newest backup of each of the last N weeks", 0, most);
    verb.number("--keep-monthly", asked.monthly, "Keep the newest backup of each of the last N months", 0, most);
    verb.check([&asked](const Common&) -> std::optional<Failure> {
        if ((asked.last | asked.daily | asked.weekly | asked.monthly) != 0) return std::nullopt;
        return misused("specify which backups to keep, for example: --keep-daily 7 --keep-weekly 4");
    });
    backup::cluster_option(verb, asked.cluster);
    verb.option("--dry-run", &asked.dry_run, "Show what would be deleted without deleting anything");
    backup::read_options(verb, asked.place);
    backup::delete_command(verb, asked.place);
}

}  // namespace ashlar::cli
