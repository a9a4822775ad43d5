// The files of one directory that have readers, with a bound on how many are open at once.
//
// The least recently used files are closed and reopened at their next read, so a store may have more files than the
// process may open. A file that is deleted or replaced while it has a reader stays open. Any thread.
#pragma once

#include <sys/types.h>

#include <list>
#include <memory>
#include <mutex>
#include <string>

#include "ashlar/result.h"
#include "host/files/descriptor.h"
#include "host/files/open_directory.h"
#include "host/files/page_cache_bypass.h"
#include "host/files/page_cache_misses.h"

namespace ashlar::host {

class OpenFiles {
public:
    /// The file stays open while a handle exists.
    using Handle = std::shared_ptr<const FileDescriptor>;

    /// One file with a reader. The reader owns it; it must not move in memory.
    struct File {
        std::string path;  ///< relative to the directory
        dev_t device = 0;
        ino_t inode = 0;
        Handle open;             ///< nullptr: closed for now
        Handle direct;           ///< A second descriptor with O_DIRECT, which only an open file may have.
        bool is_pinned = false;  ///< kept open, since its path no longer leads to it
        std::list<File*>::iterator at;
    };

    OpenFiles(std::shared_ptr<const OpenDirectory> place, std::size_t most) : place_(std::move(place)), most_(most) {}

    /// Opens the file for the first time.
    Result<void> enter(File& file);
    void leave(File& file);
    Result<Handle> use(File& file);
    /// Returns a descriptor for direct I/O, or nullptr if none can be opened.
    Handle use_directly(File& file);
    /// Never waits: nullptr if the file is closed for now, or another thread is in here.
    Handle use_if_open(File& file);
    /// Call before the path is deleted or replaced: keeps the file open for its reader.
    void keep(const std::string& path);
    std::string name_of(const File& file) const { return place_->path + "/" + file.path; }
    /// Frees descriptors by closing the least recently used half. False: no file was left to close.
    bool close_some();
    PageCacheMisses& misses() { return misses_; }
    PageCacheBypass& bypass() { return bypass_; }

private:
    Result<void> open(File& file);
    Handle release_direct(File& file);
    /// Closes files until at most this many descriptors are open.
    void bound(std::size_t most);

    std::shared_ptr<const OpenDirectory> place_;
    std::size_t most_;
    PageCacheMisses misses_;
    PageCacheBypass bypass_;
    std::mutex mutex_;
    std::size_t direct_count_ = 0;
    std::list<File*> open_;  ///< most recently used first
    std::list<File*> rest_;  ///< closed or pinned
};

}  // namespace ashlar::host
