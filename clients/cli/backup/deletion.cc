#include "backup/deletion.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <thread>
#include <utility>

#include "import/batch.h"

namespace ashlar::cli::backup {
namespace {

/// An unfinished backup counts as abandoned if its manifest has not been rewritten for this long.
constexpr std::int64_t silence_max_us = std::int64_t{3600} * 1'000'000;
/// Release 0.6.0 does not record when it last wrote a manifest, so its unfinished backups count as abandoned this long
/// after they began.
constexpr std::int64_t older_release_us = std::int64_t{86'400} * 1'000'000;
constexpr std::chrono::seconds look_again{1};

/// Whether this is a data file, or the temporary file NAME.data.XXXXXX that a killed copy leaves behind.
bool is_data(const std::string& name) {
    return name.ends_with(".data") || (name.size() > 12 && name.substr(name.size() - 12, 6) == ".data.");
}

std::string id_of(const std::string& name) {
    return name.substr(0, name.rfind('.'));
}

/// The files that the remaining backups need.
struct Needs {
    std::set<std::string> files;
    std::set<std::string> nodes;       ///< All files of these nodes are needed.
    std::vector<std::string> remains;  ///< Damaged manifests. All files of the nodes that they mention are needed.
    bool all = false;

    void add(const Manifests::Summary& summary) {
        for (const std::string* object : summary.objects) files.insert(*object);
        if (summary.remains) remains.push_back(*summary.remains);
    }
    bool need(const std::string& name) const {
        const std::string node = name.substr(0, name.find('-'));
        return all || files.contains(name) || nodes.contains(node) ||
               std::ranges::any_of(remains,
                                   [&](const std::string& one) { return one.find(node) != std::string::npos; });
    }
};

}  // namespace

const Manifests::Summary& Manifests::operator[](const std::string& name) {
    if (const auto known = summaries_.find(name); known != summaries_.end()) return known->second;
    auto text = store.read_whole(name, manifest_bytes_max);
    Summary out{text ? manifest_from(*text, name) : text.failure()};
    if (out.manifest) {
        out.is_whole = lacks(store, contents, *out.manifest).empty();
        for (BackupNode& node : out.manifest->nodes)
            for (const BackupFile& file : std::exchange(node.files, std::vector<BackupFile>()))
                if (const auto stored = contents.names.find(file.object); stored != contents.names.end())
                    out.objects.push_back(&stored->first);
    } else if (text && contents.names.at(name) == text->size() && is_broken(*text)) {
        // With another size, the download may have been cut short without an error, and the stored file may be intact.
        out.remains = std::move(*text);
    }
    return summaries_.emplace(name, std::move(out)).first->second;
}

bool is_being_made(const Manifest& unfinished, std::int64_t now_us) {
    if (unfinished.given_up) return false;
    if (unfinished.ended_us > 0) return now_us - unfinished.ended_us < silence_max_us;
    return now_us - unfinished.began_us < older_release_us;
}

std::set<std::string> broken_backups(Manifests& manifests, const Cluster& cluster, const std::string& whole) {
    std::map<std::string, std::string> broken;
    for (const auto* names : {&manifests.contents.complete, &manifests.contents.unfinished}) {
        for (const std::string& name : *names) {
            const std::string id = id_of(name);
            auto remains = is_backup_id(id) ? manifests[name].remains : std::nullopt;
            if (!remains) continue;
            const bool lists_files = remains->find(".data\"") != std::string::npos;
            if ((!lists_files || cluster.is_named_in(*remains)) && (is_cut(*remains) || id < whole))
                broken[name] = std::move(*remains);
        }
    }
    std::set<std::string> out;
    if (broken.empty()) return out;
    std::this_thread::sleep_for(look_again);
    for (const auto& [name, before] : broken)
        if (auto text = manifests.store.read_whole(name, manifest_bytes_max); text && *text == before)
            out.insert(id_of(name));
    return out;
}

Result<std::int64_t> delete_backups(Manifests& manifests, const std::set<std::string>& ids) {
    Store& store = manifests.store;
    const Contents& contents = manifests.contents;
    Needs others;
    // A running backup reuses the files of other backups, and adds its own files to its manifest only gradually.
    for (const std::string& name : contents.unfinished) {
        if (ids.contains(id_of(name))) continue;
        const Manifests::Summary& one = manifests[name];
        others.add(one);
        if (!one.manifest)
            others.all = others.all || !one.remains || id_of(name) > backup_id(import::now_us() - older_release_us);
        else if (is_being_made(*one.manifest, import::now_us()))
            for (const BackupNode& node : one.manifest->nodes) others.nodes.insert(node.id);
    }
    for (const std::string& name : contents.complete) {
        if (ids.contains(id_of(name))) continue;
        const Manifests::Summary& one = manifests[name];
        others.add(one);
        if (!one.manifest && !one.remains)
            return failed("nothing was deleted, because the files needed by " + name +
                          " cannot be determined: " + one.manifest.failure().sentence +
                          ". If that backup is no longer needed, remove its manifest first");
    }
    // Manifests are deleted first. After an interruption the remaining files then belong to no backup, and the next
    // deletion removes them.
    for (const std::string& id : ids)
        for (const std::string_view end : {complete_end, unfinished_end})
            if (const std::string name = id + std::string(end); contents.names.contains(name))
                if (auto removed = store.remove(name); !removed) return removed.failure();
    std::int64_t count = 0;
    for (const auto& [name, bytes] : contents.names) {
        if (!is_data(name) || others.need(name)) continue;
        if (auto removed = store.remove_data(name); !removed) return removed.failure();
        ++count;
    }
    if (auto freed = store.free_space(); !freed) return freed.failure();
    return count;
}

}  // namespace ashlar::cli::backup
