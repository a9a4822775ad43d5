#include "backup/deletion.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <thread>

#include "import/batch.h"

namespace ashlar::cli::backup {
namespace {

/// `backup create` writes its list at least this often. Clocks of two machines may differ.
constexpr std::int64_t silence_max_us = std::int64_t{3600} * 1'000'000;
/// That of 0.6.0 only when a file is complete, and does not say when.
constexpr std::int64_t older_release_us = std::int64_t{86'400} * 1'000'000;
constexpr std::chrono::seconds look_again{1};

/// Also what a copy that was killed left beside its file: NAME.data.XXXXXX
bool is_data(const std::string& name) {
    return name.ends_with(".data") || (name.size() > 12 && name.substr(name.size() - 12, 6) == ".data.");
}

std::string id_of(const std::string& name) {
    return name.substr(0, name.rfind('.'));
}

/// What is left of a list that nobody can read any more. Nothing: it is whole, or not known now, since a command that
/// reads may hide its failure, or of a later release.
std::optional<std::string> remains_of(Store& store, const Contents& contents, const std::string& name) {
    auto text = store.read_whole(name, manifest_bytes_max);
    if (!text || contents.names.at(name) != text->size() || !is_broken(*text)) return std::nullopt;
    return std::move(*text);
}

/// What other backups need.
struct Needs {
    std::set<std::string> files;
    std::set<std::string> nodes;       ///< all files of these
    std::vector<std::string> remains;  ///< of lists; all files of the nodes that they name
    bool all = false;

    void add(const Manifest& manifest) {
        for (const BackupNode& node : manifest.nodes)
            for (const BackupFile& file : node.files) files.insert(file.object);
    }
    bool need(const std::string& name) const {
        const std::string node = name.substr(0, name.find('-'));
        return all || files.contains(name) || nodes.contains(node) ||
               std::ranges::any_of(remains,
                                   [&](const std::string& one) { return one.find(node) != std::string::npos; });
    }
};

}  // namespace

bool is_being_made(const Manifest& unfinished, std::int64_t now_us) {
    if (unfinished.given_up) return false;
    if (unfinished.ended_us > 0) return now_us - unfinished.ended_us < silence_max_us;
    return now_us - unfinished.began_us < older_release_us;
}

std::set<std::string> broken_backups(Store& store, const Contents& contents, const Cluster& cluster,
                                     const std::string& whole) {
    std::map<std::string, std::string> broken;
    for (const auto* names : {&contents.complete, &contents.unfinished}) {
        for (const std::string& name : *names) {
            const std::string id = id_of(name);
            auto remains = is_backup_id(id) ? remains_of(store, contents, name) : std::nullopt;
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
        if (auto text = store.read_whole(name, manifest_bytes_max); text && *text == before) out.insert(id_of(name));
    return out;
}

Result<std::int64_t> delete_backups(Store& store, const Contents& contents, const std::set<std::string>& ids) {
    Needs others;
    // One that is being made relies on files of others, and lists its own only bit by bit.
    for (const std::string& name : contents.unfinished) {
        if (ids.contains(id_of(name))) continue;
        auto manifest = read_manifest(store, name);
        if (!manifest) {
            const bool grows = id_of(name) > backup_id(import::now_us() - older_release_us);
            auto remains = grows ? std::nullopt : remains_of(store, contents, name);
            others.all = others.all || !remains;
            if (remains) others.remains.push_back(std::move(*remains));
            continue;
        }
        others.add(*manifest);
        if (is_being_made(*manifest, import::now_us()))
            for (const BackupNode& node : manifest->nodes) others.nodes.insert(node.id);
    }
    for (const std::string& name : contents.complete) {
        if (ids.contains(id_of(name))) continue;
        if (auto manifest = read_manifest(store, name))
            others.add(*manifest);
        else if (auto remains = remains_of(store, contents, name))
            others.remains.push_back(std::move(*remains));
        else
            return failed("nothing was deleted, because the files needed by " + name +
                          " cannot be determined: " + manifest.failure().sentence +
                          ". If that backup is no longer needed, remove its manifest first");
    }
    // The lists go first: what is left of a deletion that was interrupted belongs to no backup, and goes with the next.
    for (const std::string& id : ids)
        for (const std::string_view end : {complete_end, unfinished_end})
            if (const std::string name = id + std::string(end); contents.names.contains(name))
                if (auto removed = store.remove(name); !removed) return removed.failure();
    std::int64_t count = 0;
    for (const auto& [name, bytes] : contents.names) {
        if (!is_data(name) || others.need(name)) continue;
        if (auto removed = store.remove(name); !removed) return removed.failure();
        ++count;
    }
    return count;
}

}  // namespace ashlar::cli::backup
