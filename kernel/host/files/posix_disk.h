// Implements the Disk interface (ashlar/disk.h) on a directory of the real file system.
//
// Paths are relative to the directory and cannot escape from it. The methods block, and any thread may call them.
// Errors include the system's message and the path. ENOSPC, an exceeded quota and a file size limit become no_space,
// ENOENT becomes not_found, a lack of descriptors or memory becomes overloaded, and anything else becomes io. After a
// failed sync, a file rejects all later appends and syncs, because the operating system may have dropped the dirty
// pages and would report success next time. free_bytes() fails with unavailable if the directory is no longer at its
// path. While there is plenty of free space, it caches its result for a second.
#pragma once

#include <atomic>

#include "ashlar/disk.h"
#include "ashlar/host.h"
#include "host/files/gradual_deletion.h"
#include "host/files/open_directory.h"
#include "host/files/open_files.h"

namespace ashlar::host {

class PosixDisk final : public Disk {
public:
    /// Opens an existing directory. At most `open_most` of its files are kept open for readers or for deletion.
    static Result<std::unique_ptr<PosixDisk>> on(const std::string& directory, std::size_t open_most = 4096);

    Result<std::unique_ptr<AppendFile>> create(const std::string& path) noexcept override;
    Result<std::unique_ptr<ReadFile>> open(const std::string& path) noexcept override;
    Result<std::vector<std::string>> list(const std::string& directory) noexcept override;
    Result<void> make_directory(const std::string& path) noexcept override;
    Result<void> remove(const std::string& path) noexcept override;
    Result<void> rename(const std::string& from, const std::string& to) noexcept override;
    Result<void> link(const std::string& from, const std::string& to) noexcept override;
    Result<void> sync_directory(const std::string& path) noexcept override;
    Result<std::uint64_t> free_bytes() noexcept override;
    /// Makes free_bytes() also store the size of the file system in the counter `size`, where storage engines read it.
    /// The size excludes the blocks that are reserved for root.
    void tell_size(Meter::Counter& size) { size_ = &size; }
    /// Makes free_bytes() also set the gauge to 1 while reads use direct I/O, and to 0 otherwise.
    void report_direct_reads(Meter::Counter& gauge) { direct_reads_ = &gauge; }
    /// Chooses when reads use direct I/O. Call it before any file is read. By default, all use the page cache.
    void set_direct_reads(DirectReads mode, std::uint64_t memory_bytes) {
        files_->bypass().configure(mode, memory_bytes);
    }

private:
    PosixDisk(std::shared_ptr<const OpenDirectory> place, std::size_t read_files, std::size_t deleted_files)
        : place_(std::move(place)), files_(std::make_shared<OpenFiles>(place_, read_files)), deletion_(deleted_files) {}
    int directory() const { return place_->directory.get(); }
    FileDescriptor open_at(const char* path, int flags) const;
    Error refused(const char* act, const std::string& path, int error_number) const;
    Result<void> check(const std::string& path, bool may_be_empty) const;

    std::shared_ptr<const OpenDirectory> place_;
    std::shared_ptr<OpenFiles> files_;
    GradualDeletion deletion_;
    Meter::Counter* size_ = nullptr;
    Meter::Counter* direct_reads_ = nullptr;
    std::atomic<std::uint64_t> ample_bytes_{0};  ///< The cached result of free_bytes(), or 0 if space is low.
    std::atomic<std::int64_t> ample_until_us_{0};
};

}  // namespace ashlar::host
