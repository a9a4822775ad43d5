#include "deferred_disk.h"

#include <algorithm>
#include <set>
#include <utility>

#include "errors.h"

namespace ashlar::rocks {
namespace {

/// Turns any failure of a sync into a permanent I/O error, because a failed sync may have dropped data.
Result<void> never_transient(const Result<void>& synced) {
    return synced ? synced : fail(Code::io, synced.error().detail);
}

}  // namespace

struct DeferredDisk::File {
    std::unique_ptr<AppendFile> output;
    std::uint64_t size = 0;
    bool is_read = false, has_reached_disk = false;

    std::mutex mutex;  ///< Guards the members below, and is never held across a file call.
    /// The bytes from `offset` to `size`. The whole file stays in memory until catch_up() has first written it.
    Bytes bytes;
    std::uint64_t offset = 0;
    std::shared_ptr<ReadFile> input;  ///< Once this is set, readers use it instead of `bytes`.
};

class DeferredDisk::Writer final : public AppendFile {
public:
    Writer(DeferredDisk& disk, std::shared_ptr<File> file) : disk_(disk), file_(std::move(file)) {}

    Result<void> append(View bytes) noexcept override {
        const std::lock_guard lock(disk_.mutex_);
        {
            const std::lock_guard bytes_lock(file_->mutex);
            if (file_->has_reached_disk && file_->output->size() == file_->size) {
                file_->bytes.clear();
                file_->offset = file_->size;
            }
            file_->bytes.append(bytes);
            file_->size += bytes.size();
        }
        return disk_.submit([file = file_, end = file_->size] {
            const std::uint64_t written = file->output->size();
            return file->output->append(View(file->bytes).substr(written - file->offset, end - written));
        });
    }
    Result<void> sync() noexcept override {
        const std::lock_guard lock(disk_.mutex_);
        return disk_.submit([file = file_] { return never_transient(file->output->sync()); });
    }
    Result<void> reserve(std::uint64_t) noexcept override { return {}; }
    std::uint64_t size() const noexcept override { return file_->size; }

private:
    DeferredDisk& disk_;
    std::shared_ptr<File> file_;
};

/// Reads a file whose size is fixed when it is opened, since RocksDB reads only files that it has finished writing.
class DeferredDisk::Reader final : public ReadFile {
public:
    explicit Reader(std::shared_ptr<File> file) : file_(std::move(file)), size_(file_->size) {}

    Result<void> read(std::uint64_t offset, std::size_t length, Bytes& out) const noexcept override {
        const auto input = read_from_memory(offset, length, out);
        return input ? input->read(offset, length, out) : Result<void>();
    }
    bool read_now(std::uint64_t offset, std::size_t length, Bytes& out) const noexcept override {
        const auto input = read_from_memory(offset, length, out);
        return input ? input->read_now(offset, length, out) : out.size() == length;
    }
    std::uint64_t size() const noexcept override { return size_; }

private:
    /// Copies the bytes into `out` and returns null, or returns the file on disk if they are no longer in memory.
    std::shared_ptr<ReadFile> read_from_memory(std::uint64_t offset, std::size_t length, Bytes& out) const {
        const std::lock_guard lock(file_->mutex);
        if (!file_->input) out.assign(file_->bytes, std::min<std::uint64_t>(offset, file_->bytes.size()), length);
        return file_->input;
    }

    std::shared_ptr<File> file_;
    std::uint64_t size_;
};

Result<void> DeferredDisk::submit(Change change) {
    if (!failure_) return failure_;
    changes_.push_back(std::move(change));
    if (!is_holding_ && changes_.size() == 1) (void)apply_changes();
    return failure_;
}

Result<void> DeferredDisk::catch_up() {
    const std::lock_guard lock(mutex_);
    is_holding_ = false;
    return failure_ ? apply_changes() : failure_;
}

Result<void> DeferredDisk::apply_changes() {
    for (; !changes_.empty(); changes_.pop_front()) {
        const Result<void> applied = changes_.front()();
        if (applied) continue;
        if (is_transient(applied.error())) return fail(Code::no_space, applied.error().detail);
        return failure_ = fail(Code::io, applied.error().detail);
    }
    for (const auto& [name, file] : std::exchange(names_, {})) {
        if (!file) continue;
        std::shared_ptr<ReadFile> input;
        if (file->is_read) {
            // Keep the copy in memory if the file is not on disk, as when a backup is opened and writes are discarded.
            auto opened = disk_.open(name);
            if (!opened || (*opened)->size() != file->size) continue;
            input = std::move(*opened);
        }
        const std::lock_guard lock(file->mutex);
        file->input = std::move(input);
        Bytes().swap(file->bytes);
        file->offset = file->size;
        file->has_reached_disk = true;
    }
    return {};
}

Result<std::unique_ptr<AppendFile>> DeferredDisk::create(const std::string& path) noexcept {
    const std::lock_guard lock(mutex_);
    auto file = std::make_shared<File>();
    names_[path] = file;
    const Result<void> submitted = submit([this, path, file]() -> Result<void> {
        auto created = disk_.create(path);
        if (!created) return created.error();
        file->output = std::move(*created);
        return {};
    });
    if (!submitted) return submitted.error();
    return std::unique_ptr<AppendFile>(std::make_unique<Writer>(*this, std::move(file)));
}

Result<std::unique_ptr<ReadFile>> DeferredDisk::open(const std::string& path) noexcept {
    const std::lock_guard lock(mutex_);
    const auto found = names_.find(path);
    if (found == names_.end()) return disk_.open(path);
    if (!found->second) return fail(Code::not_found, path + " has been removed");
    found->second->is_read = true;
    return std::unique_ptr<ReadFile>(std::make_unique<Reader>(found->second));
}

Result<std::vector<std::string>> DeferredDisk::list(const std::string& directory) noexcept {
    const std::lock_guard lock(mutex_);
    auto listed = disk_.list(directory);
    if (!listed || names_.empty()) return listed;
    std::set<std::string> names(listed->begin(), listed->end());
    for (const auto& [name, file] : names_) file ? void(names.insert(name)) : void(names.erase(name));
    return std::vector<std::string>(names.begin(), names.end());
}

Result<void> DeferredDisk::remove(const std::string& path) noexcept {
    const std::lock_guard lock(mutex_);
    names_[path] = nullptr;
    return submit([this, path] {
        const Result<void> removed = disk_.remove(path);
        return !removed && removed.error().code == Code::not_found ? Result<void>() : removed;
    });
}

/// If `from` is already on the disk, `to` cannot be read until the rename has been applied. That is harmless, because
/// such files are either seals (seals.h), which are empty, or CURRENT, which is read only at startup.
Result<void> DeferredDisk::rename(const std::string& from, const std::string& to) noexcept {
    const std::lock_guard lock(mutex_);
    std::shared_ptr<File> file = std::exchange(names_[from], nullptr);
    names_[to] = file ? std::move(file) : std::make_shared<File>();
    return submit([this, from, to] { return disk_.rename(from, to); });
}

Result<void> DeferredDisk::sync_directory(const std::string& path) noexcept {
    const std::lock_guard lock(mutex_);
    return submit([this, path] { return never_transient(disk_.sync_directory(path)); });
}

}  // namespace ashlar::rocks
