#include "backup/choice.h"

#include <algorithm>
#include <set>

#include "kit/joined.h"
#include "output/byte_text.h"

namespace ashlar::cli::backup {
namespace {

/// A backup with less than a tenth of an earlier backup's entries was probably taken after a loss of data.
constexpr std::uint64_t shrunk_by = 10;

Failure not_there(std::string sentence) {
    Failure out = failed(std::move(sentence));
    out.exit = Exit::not_found;
    return out;
}

/// A finished backup that may be chosen. Its manifest's file lists are dropped to save memory.
struct Candidate {
    std::string file;
    Manifest manifest;
    std::size_t cluster = 0;
    std::vector<std::string> lacks;        ///< The requested tables for which this backup may lack writes.
    std::optional<std::uint64_t> entries;  ///< The number of entries in the requested tables, if known.

    bool may_have_data() const { return entries != std::uint64_t{0}; }
    bool is_far_smaller_than(const Candidate& other) const {
        return entries && (other.entries ? *entries * shrunk_by < *other.entries : *entries == 0);
    }
};

std::string candidate_line(const Candidate& one, const std::string& why) {
    const Manifest& manifest = one.manifest;
    std::string out = "\n  " + manifest.id + "  cluster " + manifest.cluster;
    if (!manifest.cluster_id.empty()) out += " (" + manifest.cluster_id + ")";
    if (one.entries) out += ", " + grouped(static_cast<std::int64_t>(*one.entries)) + " entries";
    if (!one.lacks.empty()) out += ", may lack writes to " + name_list(one.lacks);
    return out + ": " + why;
}

class Search {
public:
    Search(Store& store, const Contents& contents, const Wanted& wanted, const std::optional<ThisCluster>& here)
        : store_(store), contents_(contents), wanted_(wanted), here_(here), clusters_(here) {}
    Result<Found> go();

private:
    Result<Done> read_lists();
    Result<std::size_t> choose_cluster() const;
    Failure ask_for_cluster() const;
    Result<Done> check_doubts(const Candidate& chosen) const;
    bool may_precede(const Candidate& other, const Candidate& chosen) const;
    Result<Found> found(const Candidate& chosen) const;

    /// The newest backup of a cluster that meets the condition, or nullptr.
    template <class Condition>
    const Candidate* newest(std::size_t cluster, Condition condition) const {
        for (const Candidate& one : all_)
            if (one.cluster == cluster && condition(one)) return &one;
        return nullptr;
    }
    const Candidate* newest(std::size_t cluster) const {
        return newest(cluster, [](const Candidate&) { return true; });
    }

    Store& store_;
    const Contents& contents_;
    const Wanted& wanted_;
    const std::optional<ThisCluster>& here_;
    Clusters clusters_;
    std::vector<Candidate> all_;  ///< Newest first.
    /// The name of each unreadable manifest, and the reason.
    std::vector<std::pair<std::string, std::string>> damaged_;
    std::optional<Failure> damage_;
};

Result<Done> Search::read_lists() {
    for (auto name = contents_.complete.rbegin(); name != contents_.complete.rend(); ++name) {
        auto text = store_.read_whole(*name, manifest_bytes_max);
        if (!text) return text.failure();
        auto manifest = manifest_from(*text, *name);
        if (!manifest) {
            damaged_.emplace_back(*name, manifest.failure().sentence);
            if (!damage_) damage_ = manifest.failure();
            continue;
        }
        Candidate& one = all_.emplace_back();
        one.file = *name;
        one.cluster = clusters_.add(*manifest);
        one.lacks = lacks(store_, contents_, *manifest);
        std::erase_if(one.lacks, [this](const std::string& table) {
            return !wanted_.tables.empty() && std::ranges::find(wanted_.tables, table) == wanted_.tables.end();
        });
        one.entries = manifest->entries(wanted_.tables);
        one.manifest = std::move(*manifest);
        for (BackupNode& node : one.manifest.nodes) node.files = std::vector<BackupFile>();
        const bool will_do =
            wanted_.cluster.empty() && clusters_.here() == one.cluster && (!wanted_.whole || one.lacks.empty());
        if (will_do && !wanted_.certain) break;
    }
    return Done{};
}

Result<Found> Search::go() {
    if (auto read = read_lists(); !read) return read.failure();
    const auto cluster = choose_cluster();
    if (!cluster) return cluster.failure();
    const Candidate* chosen =
        newest(*cluster, [this](const Candidate& one) { return !wanted_.whole || one.lacks.empty(); });
    if (chosen == nullptr) chosen = newest(*cluster);
    if (wanted_.certain)
        if (auto clear = check_doubts(*chosen); !clear) return clear.failure();
    return found(*chosen);
}

Result<std::size_t> Search::choose_cluster() const {
    if (!wanted_.cluster.empty()) {
        auto named = clusters_.named(wanted_.cluster);
        if (!named) return named.failure();
        if (*named) return **named;
        return damage_ ? *damage_
                       : not_there("there is no backup of cluster " + wanted_.cluster + " in " + store_.text() +
                                   ", which contains backups of " + clusters_.text(clusters_.found()));
    }
    if (clusters_.here() && newest(*clusters_.here()) != nullptr) return *clusters_.here();
    // Fail rather than guess, because a damaged manifest may belong to the wanted cluster.
    if (damage_) return *damage_;
    // If no cluster is connected, use the first one found in the store. Commands that return data (`get` and `restore`)
    // do so only if there is just one, because they might otherwise return another cluster's data.
    if (!clusters_.here() && (!wanted_.whole || clusters_.found().size() == 1)) return clusters_.found().front();
    if (const auto before = clusters_.predecessor()) return *before;
    return ask_for_cluster();
}

Failure Search::ask_for_cluster() const {
    const std::vector<std::size_t> others = clusters_.found();
    const auto named = std::ranges::find_if(others, [this](std::size_t one) { return !clusters_[one].id.empty(); });
    const Cluster& first = clusters_[named == others.end() ? others.front() : *named];
    std::string lines;
    for (const std::size_t cluster : others) lines += candidate_line(*newest(cluster), "its newest backup");
    return misused("specify which backup to use: " + store_.text() + " contains " +
                   (clusters_.here() ? "no backups of cluster " + clusters_[*clusters_.here()].name + ", only of "
                                     : "backups of ") +
                   clusters_.text(others) + ". Choose a cluster, for example with --cluster " +
                   (first.id.empty() ? first.name : first.id) + ", or one of these backups:" + lines);
}

/// Whether the cluster that took `other` may be the predecessor of the cluster that took `chosen`. This happens when a
/// cluster loses all its disks and is set up again with a new ID.
bool Search::may_precede(const Candidate& other, const Candidate& chosen) const {
    std::int64_t since_us = chosen.manifest.began_us;
    for (const Candidate& one : all_)
        if (one.cluster == chosen.cluster) since_us = std::min(since_us, one.manifest.began_us);
    if (clusters_.here() == chosen.cluster && here_->began_us > 0) since_us = std::min(since_us, here_->began_us);
    // If the supposed predecessor still took backups after the other cluster had started, both clusters ran at the same
    // time and merely share the store.
    if (newest(other.cluster)->manifest.began_us >= since_us) return false;
    if (other.manifest.cluster != chosen.manifest.cluster)
        return wanted_.cluster.empty() && chosen.is_far_smaller_than(other);
    const auto shares_name = [&](const BackupNode& node) {
        return clusters_[chosen.cluster].node_names.contains(node.name);
    };
    const auto has_more = [&](const BackupTable& table) {
        const auto theirs = other.manifest.entries({table.name}), ours = chosen.manifest.entries({table.name});
        return !theirs || !ours || *theirs > *ours;
    };
    return std::ranges::any_of(other.manifest.nodes, shares_name) ||
           std::ranges::any_of(other.manifest.tables, has_more);
}

Result<Done> Search::check_doubts(const Candidate& chosen) const {
    std::string others, advice;
    const Candidate& latest = *newest(chosen.cluster);
    if (&latest != &chosen) {
        advice = "\nTo recover as much as possible, restore " + latest.manifest.id +
                 " with --allow-missing, and then " + chosen.manifest.id + " to fill the gaps.";
    }
    const auto was_larger = [&](const Candidate& one) { return &one > &chosen && chosen.is_far_smaller_than(one); };
    if (const Candidate* larger = newest(chosen.cluster, was_larger))
        others += candidate_line(*larger, "an older backup, taken before most of the data disappeared");
    const bool is_named_by_id = !wanted_.cluster.empty() && wanted_.cluster == clusters_[chosen.cluster].id;
    for (const std::size_t cluster : clusters_.found()) {
        const Candidate* last = newest(cluster, [](const Candidate& one) { return one.may_have_data(); });
        if (is_named_by_id || cluster == chosen.cluster || last == nullptr || !may_precede(*last, chosen)) continue;
        others +=
            candidate_line(*last, "the last backup of an earlier cluster, which the cluster above may have replaced");
        const Candidate* whole =
            newest(cluster, [](const Candidate& one) { return one.may_have_data() && one.lacks.empty(); });
        if (whole != nullptr && whole != last) others += candidate_line(*whole, "its last complete backup");
    }
    for (const auto& [file, why] : damaged_)
        if (file > chosen.file) advice += "\nThere may have been a newer backup, but " + why;
    if (others.empty() && advice.empty()) return Done{};
    std::string lines = candidate_line(
        latest, clusters_.here() == chosen.cluster ? "the newest backup of this cluster" : "its newest backup");
    if (&latest != &chosen) lines += candidate_line(chosen, "the newest complete backup");
    return misused(
        "specify which backup to use: " + store_.text() +
        " contains several candidates, so nothing was changed. Run the command again with one of these names:" + lines +
        others + advice);
}

Result<Found> Search::found(const Candidate& chosen) const {
    auto manifest = read_manifest(store_, chosen.file);
    if (!manifest) return manifest.failure();
    std::vector<std::string> open = lacks(store_, contents_, *manifest);
    Found out{std::move(*manifest), std::move(open), false, "", {}};
    if (const Candidate* latest = newest(chosen.cluster); latest != &chosen)
        out.passed_over.push_back("backup " + latest->manifest.id + " is newer, but may lack writes to " +
                                  name_list(latest->lacks));
    for (const auto& [file, why] : damaged_)
        if (file > chosen.file) out.passed_over.push_back(why);
    const bool ours = clusters_.here() == chosen.cluster;
    out.guessed = wanted_.cluster.empty() && clusters_.here() && !ours;
    if (out.guessed)
        out.whose = "taken from another cluster" +
                    (out.manifest.cluster_id.empty() ? "" : " (" + out.manifest.cluster_id + ")") +
                    " because this cluster has no backup there";
    if (out.manifest.cluster_id.empty())
        out.whose +=
            (out.whose.empty() ? "" : "; ") + std::string("matched by name because the backup has no cluster ID");
    return out;
}

}  // namespace

Result<std::string> full_backup_id(const Contents& contents, const std::string& typed) {
    std::set<std::string> fitting;
    for (const auto* names : {&contents.complete, &contents.unfinished}) {
        for (const std::string& name : *names) {
            const std::string id = name.substr(0, name.rfind('.'));
            if (id == typed) return id;
            if (is_backup_id(typed) && id.starts_with(typed + "-")) fitting.insert(id);
        }
    }
    if (fitting.size() > 1)
        return misused("specify which backup to use: several were started at " + typed + ": " +
                       kit::joined(std::vector<std::string>(fitting.begin(), fitting.end())));
    return fitting.empty() ? typed : *fitting.begin();
}

Result<Found> find_backup(Store& store, const Wanted& wanted, const std::optional<ThisCluster>& here) {
    if (!wanted.id.empty() && !is_plain_name(wanted.id))
        return misused(wanted.id +
                       " is not a valid backup name. To see the available backups, run: ashlar backup list");
    auto contents = contents_of(store);
    if (!contents) return contents.failure();
    if (wanted.id.empty()) {
        if (!contents->listed)
            return misused(
                "specify which backup to use: the newest backup cannot be determined without --list-command");
        if (!contents->complete.empty()) return Search(store, *contents, wanted, here).go();
        return not_there("there is no complete backup in " + store.text() +
                         (contents->unfinished.empty()
                              ? ""
                              : ", only an unfinished one: run ashlar backup create again to finish it"));
    }
    const auto id = full_backup_id(*contents, wanted.id);
    if (!id) return id.failure();
    const std::string name = *id + std::string(complete_end);
    if (contents->listed && !contents->names.contains(name)) {
        const bool unfinished = contents->names.contains(*id + std::string(unfinished_end));
        return not_there(unfinished
                             ? "backup " + *id +
                                   " is unfinished and cannot be used: run ashlar backup create again to finish it"
                             : "backup " + *id + " not found in " + store.text() +
                                   ". To see the available backups, run: ashlar backup list");
    }
    auto manifest = read_manifest(store, name);
    if (!manifest) return manifest.failure();
    std::vector<std::string> open = lacks(store, *contents, *manifest);
    return Found{std::move(*manifest), std::move(open), false, "", {}};
}

}  // namespace ashlar::cli::backup
