#include "watched_disk.h"

#include <utility>

namespace ashlar::rocks {
namespace {

/// A disk that fails every read must not fill the memory. Further errors are noted when they occur again.
constexpr std::size_t failed_reads_max = 1024;

}  // namespace

class WatchedDisk::Reader final : public ReadFile {
public:
    Reader(WatchedDisk& disk, std::string path, std::unique_ptr<ReadFile> file)
        : disk_(disk), path_(std::move(path)), file_(std::move(file)) {}

    Result<void> read(std::uint64_t offset, std::size_t length, Bytes& out) const noexcept override {
        Result<void> done = file_->read(offset, length, out);
        if (!done && done.error().code == Code::io) disk_.note({path_, offset, length});
        return done;
    }
    bool read_now(std::uint64_t offset, std::size_t length, Bytes& out) const noexcept override {
        return file_->read_now(offset, length, out);
    }
    std::uint64_t size() const noexcept override { return file_->size(); }

private:
    WatchedDisk& disk_;
    std::string path_;
    std::unique_ptr<ReadFile> file_;
};

Result<std::unique_ptr<ReadFile>> WatchedDisk::open(const std::string& path) noexcept {
    auto file = disk_.open(path);
    if (!file) return file;
    return std::unique_ptr<ReadFile>(std::make_unique<Reader>(*this, path, std::move(*file)));
}

void WatchedDisk::note(FailedRead read) {
    const std::lock_guard lock(mutex_);
    if (failed_.size() < failed_reads_max) failed_.insert(std::move(read));
}

std::set<std::string> WatchedDisk::unreadable_files() const {
    const std::lock_guard lock(mutex_);
    std::set<std::string> out;
    for (const FailedRead& read : failed_) out.insert(read.path);
    return out;
}

void WatchedDisk::retry_reads() {
    std::unique_lock lock(mutex_);
    const std::set<FailedRead> failed = failed_;
    lock.unlock();
    Bytes bytes;
    for (const FailedRead& read : failed) {
        const auto file = disk_.open(read.path);
        // A disk can take seconds to fail a read, and flushes wait meanwhile.
        if (file ? !(*file)->read(read.offset, read.length, bytes) : file.error().code != Code::not_found) return;
        const std::lock_guard erasing(mutex_);
        failed_.erase(read);
    }
}

}  // namespace ashlar::rocks
