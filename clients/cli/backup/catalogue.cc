#include "backup/catalogue.h"

#include <algorithm>

namespace ashlar::cli::backup {

Result<Contents> contents_of(Store& store) {
    auto names = store.names();
    if (!names) return names.failure();
    Contents out;
    if (!*names) return out;
    out.listed = true;
    for (const auto& [name, bytes] : **names) {
        if (!is_plain_name(name)) continue;
        if (name.ends_with(complete_end)) out.complete.push_back(name);
        if (name.ends_with(unfinished_end)) out.unfinished.push_back(name);
        out.names[name] = bytes;
    }
    // Ignore the unfinished manifest of a backup that also has a complete one. It remains in stores that cannot delete
    // files.
    std::erase_if(out.unfinished, [&](const std::string& name) {
        return out.names.contains(name.substr(0, name.rfind('.')) + std::string(complete_end));
    });
    std::ranges::sort(out.complete);
    std::ranges::sort(out.unfinished);
    return out;
}

Result<Manifest> read_manifest(Store& store, const std::string& name) {
    auto text = store.read_whole(name, manifest_bytes_max);
    if (!text) return text.failure();
    return manifest_from(*text, name);
}

std::vector<std::string> lacks(const Store& store, const Contents& contents, const Manifest& manifest) {
    std::set<std::string> out(manifest.missing.begin(), manifest.missing.end());
    for (const BackupNode& node : manifest.nodes)
        if (contents.listed && std::ranges::any_of(node.files, [&](const BackupFile& file) {
                return !has_size(contents, file, !store.directory().empty());
            }))
            out.insert(node.name);
    return uncovered(manifest.tables, out.size());
}

bool has_size(const Contents& contents, const BackupFile& file, bool as_written) {
    const auto at = contents.names.find(file.object);
    if (at == contents.names.end()) return false;
    if (!at->second) return true;  // The store lists no size for the file, so assume that it is intact.
    if (as_written || file.stored_bytes) return *at->second == file.stored_bytes.value_or(file.bytes);
    return *at->second > 0 || file.bytes == 0;
}

Result<std::map<std::string, BackupFile>> known_files(Store& store, const Contents& contents, const Cluster& cluster) {
    // Several backups are consulted, because a node that was down during the last one appears only in older ones.
    constexpr int looked_at = 7;
    std::map<std::string, BackupFile> out;
    auto add = [&](const std::string& name) {
        // An unreadable manifest is skipped. Its files then cannot be reused, and are copied again.
        auto manifest = read_manifest(store, name);
        if (!manifest || !cluster.has(*manifest)) return false;
        for (const BackupNode& node : manifest->nodes)
            for (const BackupFile& file : node.files)
                if (has_size(contents, file, !store.directory().empty())) out.emplace(file.identity(node.id), file);
        return true;
    };
    for (const std::string& name : contents.unfinished) add(name);
    int left = looked_at;
    for (auto name = contents.complete.rbegin(); name != contents.complete.rend() && left > 0; ++name)
        left -= add(*name) ? 1 : 0;
    return out;
}

}  // namespace ashlar::cli::backup
