#include "host/files/gradual_deletion.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <fstream>
#include <sstream>
#include <system_error>
#include <utility>

#include "host/os/threads.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// The files that are waiting may take at most this fraction of the free space.
constexpr std::uint64_t free_space_divisor = 4;
/// With less free space than this, no file waits.
constexpr std::uint64_t free_bytes_min = std::uint64_t{1} << 30;
constexpr std::chrono::milliseconds step_pause{3};

/// Whether nobody else can read the file. Linux grants a write lease only if the file is not open or mapped elsewhere.
bool is_unreachable(const FileDescriptor& file) {
    struct stat facts {};
    if (::fstat(file.get(), &facts) != 0 || facts.st_nlink != 0) return false;
    // Opening the file through /proc would break the lease with SIGIO, which ends a process, whereas SIGURG is ignored.
    return ::fcntl(file.get(), F_SETSIG, SIGURG) == 0 && ::fcntl(file.get(), F_SETLEASE, F_WRLCK) == 0 &&
           ::fcntl(file.get(), F_SETLEASE, F_UNLCK) == 0;
}

bool can_spare(const FileDescriptor& file, std::uint64_t bytes) {
    struct statvfs facts {};
    return ::fstatvfs(file.get(), &facts) == 0 &&
           std::uint64_t{facts.f_bavail} * facts.f_frsize >= std::max(bytes * free_space_divisor, free_bytes_min);
}

}  // namespace

bool is_mounted_with_discard(std::istream& mounts, dev_t device) {
    const std::string wanted = kit::text(major(device), ":", minor(device));
    for (std::string line; std::getline(mounts, line);) {
        std::string id, parent, number;
        std::istringstream(line) >> id >> parent >> number;
        if (number != wanted) continue;
        const std::string options = kit::text(",", line.substr(line.rfind(' ') + 1), ",");
        return options.find(",discard,") != std::string::npos;
    }
    return false;
}

bool is_mounted_with_discard(const std::string& path) {
    struct stat facts {};
    std::ifstream mounts("/proc/self/mountinfo");
    return ::stat(path.c_str(), &facts) == 0 && is_mounted_with_discard(mounts, facts.st_dev);
}

GradualDeletion::~GradualDeletion() {
    {
        const std::scoped_lock lock(mutex_);
        is_stopping_ = true;
    }
    changed_.notify_all();
    if (thread_.joinable()) thread_.join();
}

bool GradualDeletion::remove(int directory, const char* path) {
    struct stat facts {};
    const bool is_large = files_max_ != 0 && ::fstatat(directory, path, &facts, AT_SYMLINK_NOFOLLOW) == 0 &&
                          S_ISREG(facts.st_mode) && facts.st_nlink == 1 && std::cmp_greater(facts.st_size, step_bytes);
    if (!is_large) return ::unlinkat(directory, path, 0) == 0;
    File file{FileDescriptor(::openat(directory, path, O_WRONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)),
              static_cast<std::uint64_t>(facts.st_size)};
    if (::unlinkat(directory, path, 0) != 0) return false;
    if (file.descriptor.is_open() && is_unreachable(file.descriptor)) add(file);
    return true;
}

/// Takes the file over if there is room for it. Otherwise the caller closes it, which is too slow to do under the lock.
void GradualDeletion::add(File& file) {
    const std::scoped_lock lock(mutex_);
    if (files_.size() >= files_max_) return;
    try {
        if (!thread_.joinable()) thread_ = std::thread([this] { run(); });
    } catch (const std::system_error&) {
        return;
    }
    files_.push_back(std::move(file));
    changed_.notify_all();
}

void GradualDeletion::wait() {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return files_.empty(); });
}

std::uint64_t GradualDeletion::steps() const {
    const std::scoped_lock lock(mutex_);
    return steps_;
}

void GradualDeletion::run() {
    enter_thread("delete");
    std::unique_lock lock(mutex_);
    while (true) {
        changed_.wait(lock, [this] { return is_stopping_ || !files_.empty(); });
        if (is_stopping_) return;
        shorten(files_.front(), lock);
        if (files_.front().descriptor.is_open()) continue;
        files_.pop_front();
        changed_.notify_all();
    }
}

/// Takes one step and pauses, without holding the lock. The last step closes the file.
void GradualDeletion::shorten(File& file, std::unique_lock<std::mutex>& lock) {
    std::uint64_t waiting_bytes = 0;
    for (const File& one : files_) waiting_bytes += one.bytes;
    ++steps_;
    lock.unlock();
    file.bytes = (file.bytes - 1) / step_bytes * step_bytes;
    const bool is_shortened = can_spare(file.descriptor, waiting_bytes) &&
                              ::ftruncate(file.descriptor.get(), static_cast<off_t>(file.bytes)) == 0;
    if (!is_shortened || file.bytes == 0) file.descriptor = FileDescriptor();
    if (is_shortened) std::this_thread::sleep_for(step_pause);
    lock.lock();
}

}  // namespace ashlar::host
