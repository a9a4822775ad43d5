#include "host/files/posix_disk.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>

#include "host/files/posix_file.h"
#include "host/os/clocks.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// Each sync of the commit log asks how much is free. Of so much, what is written in a second matters to nobody.
constexpr std::uint64_t ample = std::uint64_t{16} << 30;

constexpr std::size_t deleted_files_max = 128;

}  // namespace

Result<std::unique_ptr<PosixDisk>> PosixDisk::on(const std::string& directory, std::size_t open_most) {
    FileDescriptor opened(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!opened.is_open()) return disk_error("open directory", directory, errno);
    auto place = std::make_shared<const OpenDirectory>(std::move(opened), directory);
    const std::size_t deleted = is_mounted_with_discard(directory) ? std::min(open_most / 16, deleted_files_max) : 0;
    return std::unique_ptr<PosixDisk>(new PosixDisk(std::move(place), open_most - deleted, deleted));
}

Error PosixDisk::refused(const char* act, const std::string& path, int error_number) const {
    return disk_error(act, path.empty() ? place_->path : place_->path + "/" + path, error_number);
}

/// If no descriptor is free, closes files that are only open for reading and tries once more. On failure errno holds
/// the reason.
FileDescriptor PosixDisk::open_at(const char* path, int flags) const {
    int number = ::openat(directory(), path, flags | O_CLOEXEC, 0600);
    if (number < 0 && is_out_of_descriptors(errno) && files_->close_some())
        number = ::openat(directory(), path, flags | O_CLOEXEC, 0600);
    return FileDescriptor(number);
}

Result<void> PosixDisk::check(const std::string& path, bool may_be_empty) const {
    if (path.empty() && may_be_empty) return {};
    bool good = path.find('\0') == std::string::npos;
    for (std::size_t at = 0; good && at <= path.size();) {
        std::size_t end = std::min(path.find('/', at), path.size());
        std::string_view part = std::string_view(path).substr(at, end - at);
        good = !part.empty() && part != "." && part != "..";
        at = end + 1;
    }
    if (good) return {};
    return fail(Code::io, kit::text("path '", path, "' points outside ", place_->path));
}

Result<std::unique_ptr<AppendFile>> PosixDisk::create(const std::string& path) noexcept {
    if (auto fine = check(path, false); !fine) return fine.error();
    FileDescriptor file = open_at(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW);
    if (!file.is_open()) return refused("create", path, errno);
    return std::unique_ptr<AppendFile>(std::make_unique<PosixAppendFile>(std::move(file), place_->path + "/" + path));
}

Result<std::unique_ptr<ReadFile>> PosixDisk::open(const std::string& path) noexcept {
    if (auto fine = check(path, false); !fine) return fine.error();
    return PosixReadFile::open(files_, path);
}

Result<std::vector<std::string>> PosixDisk::list(const std::string& directory) noexcept {
    if (auto fine = check(directory, true); !fine) return fine.error();
    const char* path = directory.empty() ? "." : directory.c_str();
    FileDescriptor opened = open_at(path, O_RDONLY | O_DIRECTORY);
    if (!opened.is_open()) return refused("list", directory, errno);
    const std::unique_ptr<DIR, int (*)(DIR*)> stream(::fdopendir(opened.get()), ::closedir);
    if (!stream) return refused("list", directory, errno);
    opened.release();
    std::vector<std::string> names;
    for (errno = 0; dirent* entry = ::readdir(stream.get()); errno = 0) {
        std::string_view name = entry->d_name;
        if (name != "." && name != "..") names.emplace_back(name);
    }
    if (errno != 0) return refused("list", directory, errno);
    std::sort(names.begin(), names.end());
    return names;
}

Result<void> PosixDisk::make_directory(const std::string& path) noexcept {
    if (auto fine = check(path, false); !fine) return fine;
    if (::mkdirat(directory(), path.c_str(), 0700) == 0) return {};
    int error_number = errno;
    struct stat facts {};
    // A symbolic link to a directory is fine: part of the data may be on another disk.
    const bool is_found = error_number == EEXIST && ::fstatat(directory(), path.c_str(), &facts, 0) == 0;
    if (is_found && S_ISDIR(facts.st_mode)) return {};
    if (error_number == EEXIST && !is_found)
        return fail(Code::not_found,
                    kit::text(place_->path, "/", path,
                              " is a dangling symbolic link: create its target, or mount the disk it is on"));
    return refused("create directory", path, error_number);
}

Result<void> PosixDisk::remove(const std::string& path) noexcept {
    if (auto fine = check(path, false); !fine) return fine;
    files_->keep(path);
    if (deletion_.remove(directory(), path.c_str())) return {};
    if (errno == EISDIR && ::unlinkat(directory(), path.c_str(), AT_REMOVEDIR) == 0) return {};
    return refused("remove", path, errno);
}

Result<void> PosixDisk::rename(const std::string& from, const std::string& to) noexcept {
    if (auto fine = check(from, false); !fine) return fine;
    if (auto fine = check(to, false); !fine) return fine;
    files_->keep(from);
    files_->keep(to);
    if (::renameat(directory(), from.c_str(), directory(), to.c_str()) == 0) return {};
    return refused("rename", from + " to " + to, errno);
}

Result<void> PosixDisk::link(const std::string& from, const std::string& to) noexcept {
    if (auto fine = check(from, false); !fine) return fine;
    if (auto fine = check(to, false); !fine) return fine;
    if (::linkat(directory(), from.c_str(), directory(), to.c_str(), 0) == 0) return {};
    return refused("link", from + " to " + to, errno);
}

Result<void> PosixDisk::sync_directory(const std::string& path) noexcept {
    if (auto fine = check(path, true); !fine) return fine;
    if (path.empty()) {
        if (::fsync(directory()) != 0) return refused("sync directory", path, errno);
        return {};
    }
    FileDescriptor opened = open_at(path.c_str(), O_RDONLY | O_DIRECTORY);
    if (!opened.is_open()) return refused("open directory", path, errno);
    if (::fsync(opened.get()) == 0) return {};
    return refused("sync directory", path, errno);
}

Result<std::uint64_t> PosixDisk::free_bytes() noexcept {
    if (auto there = place_->still_there(); !there) return there.error();
    if (direct_reads_ != nullptr) direct_reads_->set(files_->bypass().is_active() ? 1 : 0);
    const std::int64_t now_us = steady_now().us;
    if (const std::uint64_t seen = ample_bytes_.load(); seen != 0 && now_us < ample_until_us_.load()) return seen;
    struct statvfs facts {};
    if (::fstatvfs(directory(), &facts) != 0) return refused("measure", "", errno);
    const std::uint64_t kept_for_root = facts.f_bfree - std::min(facts.f_bfree, facts.f_bavail);
    if (size_ != nullptr) size_->set(static_cast<std::int64_t>((facts.f_blocks - kept_for_root) * facts.f_frsize));
    const std::uint64_t free = static_cast<std::uint64_t>(facts.f_bavail) * facts.f_frsize;
    ample_bytes_.store(free >= ample ? free : 0);
    ample_until_us_.store(now_us + seconds(1).us);
    return free;
}

}  // namespace ashlar::host
