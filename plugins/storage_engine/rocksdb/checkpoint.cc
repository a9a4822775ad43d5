#include "checkpoint.h"

#include <algorithm>
#include <vector>

#include "errors.h"
#include "scrub.h"

namespace ashlar::rocks {
namespace {

Result<void> copy_prefix(Disk& disk, const std::string& name, std::uint64_t bytes, const std::string& directory) {
    const auto input = disk.open(name);
    if (!input) return input.error();
    const auto output = disk.create(directory + "/" + name);
    if (!output) return output.error();
    Bytes piece;
    for (std::uint64_t at = 0; at < bytes; at += piece.size()) {
        if (auto read = (*input)->read(at, std::min<std::uint64_t>(bytes - at, 1 << 20), piece); !read) return read;
        if (piece.empty()) return fail(Code::corrupt, name + " is shorter than what was written to it");
        if (auto appended = (*output)->append(piece); !appended) return appended;
    }
    return (*output)->sync();
}

Result<void> write_current(Disk& disk, const std::string& manifest, const std::string& directory) {
    const auto output = disk.create(directory + "/CURRENT");
    if (!output) return output.error();
    if (auto appended = (*output)->append(manifest + "\n"); !appended) return appended;
    return (*output)->sync();
}

Result<void> copy_live_files(Database& database, const std::string& directory) {
    Disk& disk = database.disk();
    std::vector<std::string> paths;
    std::uint64_t manifest_bytes = 0;
    if (auto status = database.db().GetLiveFiles(paths, &manifest_bytes, false); !status.ok()) return error_of(status);
    const auto logs = database.files().log().write(SyncDepth::written);
    if (!logs) return logs.error();
    // Verify the logs and the manifest now. Their copies will lack the files that record their hashes (seals.h), so
    // damage could not be detected later.
    std::uint64_t verified_bytes = 0;
    const auto damage = verify_sealed_files(disk, verified_bytes);
    if (!damage) return damage.error();
    if (!damage->empty()) return fail(Code::corrupt, damage->front().detail);
    for (const std::string& path : paths) {
        const std::string name = path.substr(1);
        Result<void> done;
        if (name.ends_with(".sst")) done = disk.link(name, directory + path);
        if (name.starts_with("MANIFEST")) done = copy_prefix(disk, name, manifest_bytes, directory);
        if (name.starts_with("MANIFEST") && done) done = write_current(disk, name, directory);
        if (!done) return done;
    }
    for (const CommitLog::Extent& log : *logs)
        if (auto copied = copy_prefix(disk, log.name, log.bytes, directory); !copied) return copied;
    return {};
}

}  // namespace

Result<void> write_checkpoint(Database& database, const std::string& directory) {
    if (auto created = database.disk().make_directory(directory); !created) return created;
    (void)database.db().DisableFileDeletions();
    const Result<void> copied = copy_live_files(database, directory);
    (void)enable_file_deletions(database.db());
    if (!copied) return copied;
    if (auto synced = database.disk().sync_directory(directory); !synced) return synced;
    // Sync the top directory through metadata(), which stops the engine if the sync fails. That is necessary because
    // the directory also lists the engine's own files.
    return database.files().metadata().sync_directory("");
}

}  // namespace ashlar::rocks
