#include "host/files/open_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "host/files/posix_file.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

// The headers of Linux before 6.1 lack this flag.
#ifdef STATX_DIOALIGN
constexpr unsigned statx_alignment = STATX_DIOALIGN;
#else
constexpr unsigned statx_alignment = 0;
#endif

/// The engines read single blocks or do their own read-ahead, so the kernel's would only waste reads and memory.
void disable_read_ahead(const FileDescriptor& file) {
    (void)::posix_fadvise(file.get(), 0, 0, POSIX_FADV_RANDOM);
}

/// Makes the next read of a tiny file go to the device, so that it shows whether the disk still works (ashlar/disk.h).
void uncache_if_tiny(const FileDescriptor& file, off_t bytes) {
    constexpr off_t sector_bytes = 512;
    if (bytes <= sector_bytes) (void)::posix_fadvise(file.get(), 0, 0, POSIX_FADV_DONTNEED);
}

}  // namespace

std::uint32_t direct_alignment(const struct statx& facts) {
    std::uint32_t alignment = facts.stx_blksize;
#ifdef STATX_DIOALIGN
    if ((facts.stx_mask & STATX_DIOALIGN) != 0) alignment = facts.stx_dio_offset_align;
#endif
    return alignment <= direct_alignment_max ? alignment : 0;
}

Result<void> OpenFiles::open(File& file) {
    const std::string name = name_of(file);
    auto attempt = [&] {
        return ::openat(place_->directory.get(), file.path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    };
    int number = attempt();
    if (number < 0 && is_out_of_descriptors(errno) && !open_.empty()) {
        bound(open_.size() / 2);
        number = attempt();
    }
    if (number < 0) return disk_error("open", name, errno);
    auto opened = std::make_shared<const FileDescriptor>(number);
    struct stat facts {};
    if (::fstat(number, &facts) != 0) return disk_error("open", name, errno);
    if (file.inode == 0) {
        file.device = facts.st_dev;
        file.inode = facts.st_ino;
    }
    if (file.device != facts.st_dev || file.inode != facts.st_ino)
        return fail(Code::io, kit::text(name, " was replaced by another file while it was in use"));
    disable_read_ahead(*opened);
    uncache_if_tiny(*opened, facts.st_size);
    file.open = std::move(opened);
    return {};
}

Result<void> OpenFiles::enter(File& file) {
    std::lock_guard lock(mutex_);
    if (auto opened = open(file); !opened) return opened;
    file.at = open_.insert(open_.begin(), &file);
    bound(most_);
    return {};
}

void OpenFiles::leave(File& file) {
    Handle closed, closed_direct;  // Closing may block, so it happens after the lock is released.
    std::lock_guard lock(mutex_);
    closed_direct = release_direct(file);
    closed.swap(file.open);
    (closed && !file.is_pinned ? open_ : rest_).erase(file.at);
}

Result<OpenFiles::Handle> OpenFiles::use(File& file) {
    std::lock_guard lock(mutex_);
    if (file.is_pinned) return file.open;
    const bool was_open = file.open != nullptr;
    if (!was_open)
        if (auto opened = open(file); !opened) return opened.error();
    open_.splice(open_.begin(), was_open ? open_ : rest_, file.at);
    Handle out = file.open;
    bound(most_);
    return out;
}

OpenFiles::Direct OpenFiles::use_directly(File& file) {
    std::lock_guard lock(mutex_);
    if (file.is_pinned || file.open == nullptr) return {};
    open_.splice(open_.begin(), open_, file.at);
    if (file.direct.handle != nullptr) return file.direct;
    auto opened = std::make_shared<const FileDescriptor>(
        ::openat(place_->directory.get(), file.path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_DIRECT));
    if (!opened->is_open() && errno == EINVAL) bypass_.disable();
    struct statx facts {};
    if (!opened->is_open() || ::statx(opened->get(), "", AT_EMPTY_PATH, STATX_INO | statx_alignment, &facts) != 0)
        return {};
    if (file.device != makedev(facts.stx_dev_major, facts.stx_dev_minor) || file.inode != facts.stx_ino) return {};
    const Direct direct{opened, direct_alignment(facts)};
    if (direct.alignment == 0) {
        bypass_.disable();
        return {};
    }
    disable_read_ahead(*opened);  // A file system may still read through the page cache, as for compressed data.
    file.direct = direct;
    ++direct_count_;
    bound(most_);
    return direct;
}

OpenFiles::Handle OpenFiles::release_direct(File& file) {
    if (file.direct.handle != nullptr) --direct_count_;
    return std::exchange(file.direct.handle, nullptr);
}

OpenFiles::Handle OpenFiles::use_if_open(File& file) {
    std::unique_lock lock(mutex_, std::try_to_lock);
    if (!lock || file.open == nullptr) return nullptr;
    if (!file.is_pinned) open_.splice(open_.begin(), open_, file.at);
    return file.open;
}

void OpenFiles::keep(const std::string& path) {
    std::lock_guard lock(mutex_);
    for (auto* list : {&open_, &rest_})
        for (auto at = list->begin(); at != list->end();) {
            File& file = **at++;
            if (file.path != path || file.is_pinned) continue;
            if (!file.open && !open(file)) continue;  // The next read of the file reports the error.
            file.is_pinned = true;
            release_direct(file);
            rest_.splice(rest_.end(), *list, file.at);
        }
}

bool OpenFiles::close_some() {
    std::lock_guard lock(mutex_);
    if (open_.empty()) return false;
    bound(open_.size() / 2);
    return true;
}

void OpenFiles::bound(std::size_t most) {
    while (open_.size() + direct_count_ > most) {
        File& oldest = *open_.back();
        release_direct(oldest);
        oldest.open.reset();
        rest_.splice(rest_.end(), open_, oldest.at);
    }
}

}  // namespace ashlar::host
