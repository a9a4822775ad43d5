// The host's disk, with a record of the reads that have failed with an I/O error.
//
// RocksDB does not say which read has failed, and the engine must report a file as damaged for as long as it cannot be
// read, but no longer. Any thread may use this class.
#pragma once

#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

#include "ashlar/disk.h"

namespace ashlar::rocks {

class WatchedDisk final : public Disk {
public:
    explicit WatchedDisk(Disk& disk) : disk_(disk) {}

    /// Returns the files with a failed read that has not been repeated successfully. It does not block.
    std::set<std::string> unreadable_files() const;
    /// Repeats the failed reads, until one fails again. It forgets those that succeed, and those of deleted files.
    void retry_reads();

    Result<std::unique_ptr<ReadFile>> open(const std::string& path) noexcept override;
    Result<std::unique_ptr<AppendFile>> create(const std::string& path) noexcept override { return disk_.create(path); }
    Result<std::vector<std::string>> list(const std::string& path) noexcept override { return disk_.list(path); }
    Result<void> make_directory(const std::string& path) noexcept override { return disk_.make_directory(path); }
    Result<void> remove(const std::string& path) noexcept override { return disk_.remove(path); }
    Result<void> rename(const std::string& from, const std::string& to) noexcept override {
        return disk_.rename(from, to);
    }
    Result<void> link(const std::string& from, const std::string& to) noexcept override { return disk_.link(from, to); }
    Result<void> sync_directory(const std::string& path) noexcept override { return disk_.sync_directory(path); }
    Result<std::uint64_t> free_bytes() noexcept override { return disk_.free_bytes(); }

private:
    class Reader;
    struct FailedRead {
        std::string path;
        std::uint64_t offset = 0;
        std::size_t length = 0;
        auto operator<=>(const FailedRead&) const = default;
    };

    void note(FailedRead read);

    Disk& disk_;
    mutable std::mutex mutex_;  ///< Guards `failed_`, and is never held across a file call.
    std::set<FailedRead> failed_;
};

}  // namespace ashlar::rocks
