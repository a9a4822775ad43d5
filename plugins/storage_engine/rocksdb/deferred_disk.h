// A Disk that postpones changes for which there is no space, and applies them later in their original order.
//
// RocksDB writes files whenever it opens a database, and stops for good if it cannot extend its manifest. On this disk
// such changes succeed in memory, so the engine starts on a full disk and recovers without a restart. Since the order
// is kept, the real disk is always in a state that a crash could have produced. Nothing is durable until catch_up() has
// succeeded. Any other failure is permanent and fails all later changes.
//
// The directory is flat. Only worker threads may use this class, except for reads of open files.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "ashlar/disk.h"

namespace ashlar::rocks {

class DeferredDisk final : public Disk {
public:
    /// Until the first catch_up(), all changes stay in memory. New files can therefore be read back even if `disk`
    /// discards writes, as it does when a backup is opened.
    explicit DeferredDisk(Disk& disk) : disk_(disk) {}

    /// Applies the postponed changes. It fails with no_space if it may be retried, and otherwise with io.
    Result<void> catch_up();

    Result<std::unique_ptr<AppendFile>> create(const std::string& path) noexcept override;
    Result<std::unique_ptr<ReadFile>> open(const std::string& path) noexcept override;
    Result<std::vector<std::string>> list(const std::string& directory) noexcept override;
    Result<void> remove(const std::string& path) noexcept override;
    Result<void> rename(const std::string& from, const std::string& to) noexcept override;
    Result<void> sync_directory(const std::string& path) noexcept override;
    Result<void> make_directory(const std::string&) noexcept override { return unsupported(); }
    Result<void> link(const std::string&, const std::string&) noexcept override { return unsupported(); }
    Result<std::uint64_t> free_bytes() noexcept override { return disk_.free_bytes(); }

private:
    struct File;
    class Writer;
    class Reader;
    using Change = std::function<Result<void>()>;

    static Error unsupported() { return fail(Code::unsupported, "the directory of a RocksDB database is flat"); }
    Result<void> submit(Change change);
    Result<void> apply_changes();

    Disk& disk_;
    std::mutex mutex_;  ///< Held across file calls, so the event loop never takes it.
    bool is_holding_ = true;
    std::deque<Change> changes_;
    /// The names that the postponed changes create, or remove (nullptr).
    std::map<std::string, std::shared_ptr<File>> names_;
    Result<void> failure_;
};

}  // namespace ashlar::rocks
