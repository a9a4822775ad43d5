#include "output/output_file.h"

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <mutex>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/signals.h"
#include "output/output.h"

namespace ashlar::cli {
namespace {

constexpr std::size_t piece_bytes = 256 * 1024;
constexpr int links_most = 40;

/// Resolves symbolic links, even if their target does not exist yet.
std::string followed(const std::string& path) {
    std::filesystem::path at = path;
    std::error_code bad;
    for (int i = 0; i < links_most && std::filesystem::is_symlink(at, bad); ++i) {
        const std::filesystem::path next = std::filesystem::read_symlink(at, bad);
        if (bad) break;
        at = at.parent_path() / next;
    }
    return at.string();
}

bool is_full(int error) {
    return error == ENOSPC || error == EDQUOT;
}

mode_t usual_mode() {
    // Reading the umask changes it briefly, and several threads may be creating files.
    static std::mutex mutex;
    const std::scoped_lock lock(mutex);
    const mode_t mask = ::umask(0);
    ::umask(mask);
    return 0666 & ~mask;
}

/// Closes a descriptor, and returns whether both the write and the close succeeded. If the write had failed
/// (`is_written` is false), its errno is preserved.
bool close_after(int descriptor, bool is_written) {
    const int error = errno;
    const bool is_closed = ::close(descriptor) == 0;
    if (!is_written) errno = error;
    return is_written && is_closed;
}

/// Syncs the file. Pipes, terminals and some file systems do not support that, which counts as success.
bool sync_if_supported(int descriptor) {
    return ::fsync(descriptor) == 0 || errno == EINVAL || errno == ENOTSUP || errno == ENOSYS;
}

}  // namespace

bool replace_file(int descriptor, const std::string& temporary, const std::string& path, std::string_view bytes,
                  Durability durability) {
    if (descriptor < 0) return false;
    const bool is_written =
        write_all(descriptor, bytes) == 0 && (durability == Durability::cached || sync_if_supported(descriptor));
    if (close_after(descriptor, is_written) && ::rename(temporary.c_str(), path.c_str()) == 0) return true;
    const int error = errno;
    ::unlink(temporary.c_str());
    errno = error;
    return false;
}

bool sync_directory_of(const std::string& path) {
    const std::string parent = std::filesystem::path(path).parent_path().string();
    const int directory = ::open(parent.empty() ? "." : parent.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    return directory >= 0 && close_after(directory, sync_if_supported(directory));
}

Failure OutputFile::trouble() const {
    return failed("cannot write " + path_ + ": " + std::strerror(errno) +
                  (is_full(errno) ? ". Free up disk space and run the same command again" : ""));
}

Result<std::unique_ptr<OutputFile>> OutputFile::open(const std::string& path) {
    std::unique_ptr<OutputFile> out(new OutputFile(path));
    struct stat facts {};
    const bool there = ::stat(path.c_str(), &facts) == 0;
    if (!there && errno != ENOENT) return out->trouble();
    // /dev/stdout and similar paths may refer to a regular file that another process has open, so append to it.
    const bool others = path.starts_with("/dev/") || path.starts_with("/proc/");
    auto opened = others                             ? out->open_in_place(O_APPEND)
                  : there && !S_ISREG(facts.st_mode) ? out->open_in_place(0)
                                                     : out->open_beside();
    if (!opened) return opened.failure();
    return out;
}

Result<Done> OutputFile::open_in_place(int more_flags) {
    descriptor_ = ::open(path_.c_str(), O_WRONLY | O_CLOEXEC | more_flags);
    return descriptor_ < 0 ? Result<Done>(trouble()) : Done{};
}

Result<Done> OutputFile::open_beside() {
    target_ = followed(path_);
    struct stat facts {};
    const bool there = ::stat(target_.c_str(), &facts) == 0;
    // A rename needs only permission on the directory, so check that the file itself is not write-protected.
    if (there && ::faccessat(AT_FDCWD, target_.c_str(), W_OK, AT_EACCESS) != 0) return trouble();
    // From here on, no signal may leave the temporary file behind, including SIGXFSZ at the file size limit.
    watch_interrupts();
    std::signal(SIGXFSZ, SIG_IGN);
    beside_ = target_ + ".XXXXXX";
    descriptor_ = ::mkostemp(beside_.data(), O_CLOEXEC);
    if (descriptor_ < 0) {
        beside_.clear();
        if (is_full(errno)) return trouble();
        // The directory may be read-only, as when a single file is mounted into a read-only container.
        if (there) return open_over();
        return failed("cannot write " + path_ + ": cannot create a temporary file in its directory (" +
                      std::strerror(errno) + ")");
    }
    // Errors are ignored, because many network and USB file systems support neither owners nor permissions.
    if (there) static_cast<void>(::fchown(descriptor_, facts.st_uid, facts.st_gid) == 0);
    static_cast<void>(::fchmod(descriptor_, there ? facts.st_mode & 07777 : usual_mode()) == 0);
    return Done{};
}

Result<Done> OutputFile::open_over() {
    auto opened = open_in_place(O_TRUNC);
    over_ = static_cast<bool>(opened);
    return opened;
}

OutputFile::~OutputFile() {
    // A partly written file must not be mistaken for a complete one.
    if (descriptor_ >= 0 && over_) static_cast<void>(::ftruncate(descriptor_, 0) == 0);
    if (descriptor_ >= 0) ::close(descriptor_);
    if (!beside_.empty()) ::unlink(beside_.c_str());
}

Result<Done> OutputFile::write(std::string_view bytes) {
    buffer_ += bytes;
    return buffer_.size() < piece_bytes ? Result<Done>(Done{}) : flush();
}

Result<Done> OutputFile::flush() {
    if (write_all(descriptor_, buffer_) != 0) return trouble();
    buffer_.clear();
    // Syncing a large file all at once would stall a node on the same disk. Errors are left for sync() to report.
    if (!beside_.empty()) static_cast<void>(::sync_file_range(descriptor_, 0, 0, SYNC_FILE_RANGE_WRITE));
    return Done{};
}

Result<Done> OutputFile::finish() {
    if (auto synced = sync(); !synced) return synced;
    if (beside_.empty()) return Done{};
    // A file that is itself a mount point cannot be replaced by a rename.
    if (::rename(beside_.c_str(), target_.c_str()) != 0) return errno == EBUSY ? copy_over() : trouble();
    beside_.clear();
    sync_directory_of(target_);
    return Done{};
}

Result<Done> OutputFile::sync() {
    if (descriptor_ < 0) return Done{};
    if (auto flushed = flush(); !flushed) return flushed;
    if (!sync_if_supported(descriptor_) && errno != EROFS) return trouble();
    // A backup would otherwise fill the page cache, at the expense of a node on the same machine.
    if (!beside_.empty()) static_cast<void>(::posix_fadvise(descriptor_, 0, 0, POSIX_FADV_DONTNEED));
    return ::close(std::exchange(descriptor_, -1)) == 0 ? Result<Done>(Done{}) : trouble();
}

/// Copies the temporary file over the target. The destructor removes the temporary file.
Result<Done> OutputFile::copy_over() {
    const int from = ::open(beside_.c_str(), O_RDONLY | O_CLOEXEC);
    Result<Done> done = from < 0 ? Result<Done>(trouble()) : reserve_space(from);
    if (done) done = open_over();
    for (ssize_t count = 1; done && count > 0;) {
        buffer_.resize(piece_bytes);
        count = ::read(from, buffer_.data(), buffer_.size());
        buffer_.resize(count > 0 ? static_cast<std::size_t>(count) : 0);
        done = count < 0 ? Result<Done>(trouble()) : flush();
    }
    if (from >= 0) ::close(from);
    return done ? sync() : done;
}

/// Reserves space for the new content before the old is destroyed, because the target may be on another disk than the
/// temporary file.
Result<Done> OutputFile::reserve_space(int from) const {
    struct stat newer {};
    struct stat older {};
    const int target = ::open(target_.c_str(), O_WRONLY | O_CLOEXEC);
    if (target < 0) return trouble();
    Result<Done> done = Done{};
    if (::fstat(from, &newer) == 0 && ::fstat(target, &older) == 0 && newer.st_size > older.st_size &&
        ::fallocate(target, FALLOC_FL_KEEP_SIZE, 0, newer.st_size) != 0 && is_full(errno)) {
        done = trouble();
        static_cast<void>(::ftruncate(target, older.st_size) == 0);
    }
    ::close(target);
    return done;
}

}  // namespace ashlar::cli
