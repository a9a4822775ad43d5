#include "server/main/ready_file.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdio>

#include "host/files/posix_file.h"

namespace ashlar::server {
namespace {

bool is_same(int a, int b) {
    struct stat first {};
    struct stat second {};
    return ::fstat(a, &first) == 0 && ::fstat(b, &second) == 0 && first.st_dev == second.st_dev &&
           first.st_ino == second.st_ino;
}

host::FileDescriptor open_plain(const std::string& path) {
    host::FileDescriptor file(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    struct stat facts {};
    // Special files such as /dev/stdout are only written to, never removed.
    if (!file.is_open() || ::fstat(file.get(), &facts) != 0 || !S_ISREG(facts.st_mode)) return {};
    return file;
}

}  // namespace

ReadyFile::ReadyFile(std::string path) : path_(std::move(path)) {
    if (path_.empty()) return;
    host::FileDescriptor old = open_plain(path_);
    if (old.is_open() && ::flock(old.get(), LOCK_EX | LOCK_NB) == 0) (void)::unlink(path_.c_str());
}

Result<void> ReadyFile::write(const std::string& line) {
    if (path_.empty()) return {};
    const std::string aside = path_ + ".new";
    host::FileDescriptor file(::open(aside.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0666));
    if (!file.is_open()) return host::disk_error("write", aside, errno);
    const std::string text = line + "\n";
    const bool is_whole = ::write(file.get(), text.data(), text.size()) == static_cast<ssize_t>(text.size());
    if (!is_whole || ::flock(file.get(), LOCK_EX | LOCK_NB) != 0 || std::rename(aside.c_str(), path_.c_str()) != 0) {
        Error refused = host::disk_error("write", path_, errno);
        (void)::unlink(aside.c_str());
        return refused;
    }
    file_ = std::move(file);
    return {};
}

void ReadyFile::remove() {
    if (!file_.is_open()) return;
    // Delete the file only if it is still ours, because another node may have written its ready file to the same path.
    if (host::FileDescriptor there = open_plain(path_); there.is_open() && is_same(there.get(), file_.get()))
        (void)::unlink(path_.c_str());
    file_ = host::FileDescriptor();
}

}  // namespace ashlar::server
