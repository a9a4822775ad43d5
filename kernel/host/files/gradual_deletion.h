// Frees the space of deleted files in small steps.
//
// A file system that is mounted with `discard` tells the disk about every block that it frees, and many disks serve no
// other request meanwhile. Deleting the inputs of one compaction can thus stall reads and syncs for hundreds of
// milliseconds. Here the name of a file disappears at once, but the file stays open while a thread shortens it.
//
// A file is never shortened if it has another hard link or is open elsewhere. Its space is freed at once if the disk is
// nearly full, if too many files are waiting, or if the process ends. Any thread may call the methods.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <istream>
#include <mutex>
#include <string>
#include <thread>

#include <sys/types.h>

#include "host/files/descriptor.h"

namespace ashlar::host {

/// Whether the device is mounted with the option `discard`, according to a text in the format of /proc/self/mountinfo.
bool is_mounted_with_discard(std::istream& mounts, dev_t device);
bool is_mounted_with_discard(const std::string& path);

class GradualDeletion {
public:
    static constexpr std::uint64_t step_bytes = 1 << 20;

    /// Each waiting file takes a descriptor. If `files_max` is 0, all files are deleted in the ordinary way.
    explicit GradualDeletion(std::size_t files_max) : files_max_(files_max) {}
    ~GradualDeletion();

    /// Removes a file like unlinkat(). On failure, it returns false and sets errno.
    bool remove(int directory, const char* path);
    /// Waits until the space of all removed files is free.
    void wait();
    std::uint64_t steps() const;

private:
    struct File {
        FileDescriptor descriptor;
        std::uint64_t bytes = 0;
    };
    void add(File& file);
    void run();
    void shorten(File& file, std::unique_lock<std::mutex>& lock);

    const std::size_t files_max_;
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<File> files_;  ///< The first one is being shortened.
    std::uint64_t steps_ = 0;
    bool is_stopping_ = false;
    std::thread thread_;  ///< It starts with the first file.
};

}  // namespace ashlar::host
