#include "backup/local_files.h"

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <map>
#include <mutex>

#include <sys/stat.h>
#include <unistd.h>

#include "backup/directory_store.h"
#include "backup/file_check.h"
#include "backup/side_by_side.h"
#include "common/signals.h"
#include "output/progress.h"

namespace ashlar::cli::backup {
namespace {

constexpr std::size_t transfers = 4;

/// Creates or reuses a private temporary directory. Its name is derived from `id`, so that a later run finds the same
/// directory. If another user already has a file with that name, a random name is used instead.
Result<std::string> own_directory(const std::string& id) {
    std::error_code unknown;
    const std::string beside = std::filesystem::temp_directory_path(unknown).string() + "/ashlar-";
    const std::string path = beside + std::to_string(::geteuid()) + "-" + id;
    if (::mkdir(path.c_str(), 0700) == 0) return path;
    struct stat facts {};
    if (errno == EEXIST && ::lstat(path.c_str(), &facts) == 0 && S_ISDIR(facts.st_mode) &&
        facts.st_uid == ::geteuid() && (facts.st_mode & 077) == 0)
        return path;
    std::string another = beside + "XXXXXX";
    if (::mkdtemp(another.data()) != nullptr) return another;
    return failed("cannot create the temporary directory " + another + ": " + std::strerror(errno) +
                  ". Choose a directory for the backup files with --work-directory");
}

}  // namespace

Result<LocalFiles> LocalFiles::of(Store& from, const Manifest& manifest, const std::string& work_directory,
                                  Session& session) {
    LocalFiles out;
    out.directory_ = from.directory();
    if (!out.directory_.empty()) return out;
    ::umask(0077);
    if (work_directory.empty()) {
        auto made = own_directory(manifest.id);
        if (!made) return made.failure();
        out.directory_ = *made;
    } else {
        out.directory_ = work_directory;
    }
    auto to = DirectoryStore::open(out.directory_, true);
    if (!to) return to.failure();
    out.directory_ = (*to)->directory();
    out.copied_ = true;
    std::map<std::string, BackupFile> wanted;
    for (const BackupNode& node : manifest.nodes)
        for (const BackupFile& file : node.files) wanted.emplace(file.object, file);
    std::vector<BackupFile> missing;
    std::uint64_t bytes = 0;
    for (const auto& [object, file] : wanted) {
        if (interrupted() != 0) return failed("interrupted");
        if (read_file(**to, file, [](std::string_view) { return Result<Done>(Done{}); }).whole()) continue;
        missing.push_back(file);
        bytes += file.bytes;
    }
    if (auto room = (*to)->check_room(bytes); !room) {
        out.remove(manifest);
        return failed(room.failure().sentence + " with --work-directory");
    }
    std::mutex mutex;
    ByteProgress progress(session.out, "copied to " + out.directory_, bytes);
    auto done = side_by_side(missing.size(), transfers, [&](std::size_t i, std::size_t) -> Result<Done> {
        const BackupFile& file = missing[i];
        Result<Done> stored = Done{};
        const FileState state = repeated(from, [&]() -> FileState {
            auto copy = (*to)->write(file.object);
            if (!copy) {
                stored = copy.failure();
                return {};
            }
            FileState read = read_file(from, file, [&](std::string_view piece) {
                progress.add(piece.size());
                stored = (*copy)->write(piece);
                return stored;
            });
            if (!stored) return {};
            if (read.whole()) stored = (*copy)->finish();
            return read;
        });
        if (!stored) return stored;
        if (state.whole()) return Done{};
        if (state.found != FileState::Found::unreadable) {
            const std::scoped_lock lock(mutex);
            out.bad_[file.object] = state;
            return Done{};
        }
        Failure why = failed("a backup file could not be read, so nothing was changed: " + state.why +
                             ". Try again; files that were already copied will be reused");
        why.exit = Exit::unreachable;
        return why;
    });
    if (!done) return done.failure();
    return out;
}

void LocalFiles::remove(const Manifest& manifest) {
    if (!copied_) return;
    for (const BackupNode& node : manifest.nodes)
        for (const BackupFile& file : node.files) ::unlink((directory_ + "/" + file.object).c_str());
    // The directory remains if it contains other files.
    ::rmdir(directory_.c_str());
}

}  // namespace ashlar::cli::backup
