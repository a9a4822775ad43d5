#include "backup/directory_store.h"

#include <cerrno>
#include <cstring>
#include <filesystem>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "host/files/gradual_deletion.h"
#include "output/byte_text.h"
#include "output/output_file.h"

namespace ashlar::cli::backup {
namespace {

constexpr std::size_t file_piece_bytes = 1024 * 1024;
/// Earlier releases take such a file for the remains of a killed copy, and so delete it too.
constexpr std::string_view unused_suffix = ".data.unused";

Failure trouble(const std::string& act, const std::string& path, int error) {
    std::string advice;
    if (error == EACCES || error == EPERM)
        advice = ". Run the command as a user with access, or choose another directory";
    if (error == EROFS) advice = ". Choose another directory";
    return failed("cannot " + act + " " + path + ": " + std::strerror(error) + advice);
}

class FileInDirectory final : public StoredFile {
public:
    explicit FileInDirectory(std::unique_ptr<OutputFile> file) : file_(std::move(file)) {}
    Result<Done> write(std::string_view bytes) override { return file_->write(bytes); }
    Result<Done> finish() override { return file_->finish(); }

private:
    std::unique_ptr<OutputFile> file_;
};

}  // namespace

Result<std::unique_ptr<Store>> DirectoryStore::open(const std::string& path, bool writes) {
    std::error_code error;
    // A backup holds all data, so it must be as private as a node's data directory.
    if (writes && ::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST)
        return trouble("create the directory", path, errno);
    if (::access(path.c_str(), writes ? R_OK | W_OK | X_OK : R_OK | X_OK) != 0)
        return trouble(writes ? "write to" : "read", path, errno);
    if (!std::filesystem::is_directory(path, error)) return failed(path + " is not a directory");
    const std::string whole = std::filesystem::canonical(path, error).string();
    if (error) return trouble("read", path, error.value());
    return std::unique_ptr<Store>(new DirectoryStore(whole, host::is_mounted_with_discard(whole)));
}

Result<std::optional<std::vector<StoredName>>> DirectoryStore::names() {
    std::vector<StoredName> out;
    std::error_code error;
    for (std::filesystem::directory_iterator at(path_, error), end; !error && at != end; at.increment(error)) {
        std::error_code unknown;
        const std::uintmax_t bytes = at->file_size(unknown);
        out.push_back({at->path().filename().string(), unknown ? std::nullopt : std::optional<std::uint64_t>(bytes)});
    }
    if (error) return trouble("read", path_, error.value());
    return std::optional(std::move(out));
}

Result<std::unique_ptr<StoredFile>> DirectoryStore::write(const std::string& name) {
    auto file = OutputFile::open(path_ + "/" + name);
    if (!file) return file.failure();
    return std::unique_ptr<StoredFile>(std::make_unique<FileInDirectory>(std::move(*file)));
}

Result<Done> DirectoryStore::read(const std::string& name, const ChunkHandler& on_chunk) {
    const std::string path = path_ + "/" + name;
    const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (file < 0) {
        Failure why = trouble("read", path, errno);
        if (errno == ENOENT) why.exit = Exit::not_found;
        return why;
    }
    std::string buffer(file_piece_bytes, '\0');
    Result<Done> done = Done{};
    while (done) {
        const ssize_t count = ::read(file, buffer.data(), buffer.size());
        if (count < 0 && errno == EINTR) continue;
        if (count < 0) done = trouble("read", path, errno);
        if (count <= 0) break;
        done = on_chunk(std::string_view(buffer).substr(0, static_cast<std::size_t>(count)));
    }
    ::close(file);
    return done;
}

Result<Done> DirectoryStore::remove(const std::string& name) {
    if (::unlink((path_ + "/" + name).c_str()) == 0 || errno == ENOENT) return Done{};
    return trouble("remove", path_ + "/" + name, errno);
}

/// A node may have its data on the same disk, so files are deleted gradually. Their names must all disappear first, or
/// a concurrent backup would still find the files that it shares, and lose them after it has reported success.
Result<Done> DirectoryStore::remove_data(const std::string& name) {
    if (name.ends_with(unused_suffix)) return Done{};
    if (!name.ends_with(".data") || !discards_) return remove(name);
    const std::filesystem::path path = path_ + "/" + name;
    if (::rename(path.c_str(), std::filesystem::path(path).replace_extension(unused_suffix).c_str()) == 0)
        return Done{};
    return remove(name);
}

Result<Done> DirectoryStore::free_space() {
    const auto files = names();
    if (!files) return files.failure();
    host::GradualDeletion deletion(discards_ ? 1 : 0);
    for (const StoredName& file : **files) {
        if (!file.name.ends_with(unused_suffix)) continue;
        const std::string path = path_ + "/" + file.name;
        if (!deletion.remove(AT_FDCWD, path.c_str()) && errno != ENOENT) return trouble("remove", path, errno);
        deletion.wait();
    }
    return Done{};
}

Result<Done> DirectoryStore::check_room(std::uint64_t bytes) {
    struct statvfs facts {};
    // Some network file systems report no sizes.
    if (::statvfs(path_.c_str(), &facts) != 0 || facts.f_blocks == 0) return Done{};
    const std::uint64_t free = std::uint64_t{facts.f_bavail} * facts.f_frsize;
    if (free >= bytes) return Done{};
    return failed("nothing was written: " + byte_size(static_cast<double>(bytes)) + " is needed in " + path_ +
                  ", but only " + byte_size(static_cast<double>(free)) +
                  " is free. Free up space, delete old backups (ashlar backup delete), or choose another directory");
}

}  // namespace ashlar::cli::backup
