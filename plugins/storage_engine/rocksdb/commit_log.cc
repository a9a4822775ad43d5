#include "commit_log.h"

#include <charconv>
#include <utility>

#include "errors.h"

namespace ashlar::rocks {

std::uint64_t log_number(const std::string& name) {
    std::uint64_t number = 0;
    if (name.ends_with(".log")) std::from_chars(name.data(), name.data() + name.size(), number);
    return number;
}

class CommitLog::Buffer final : public rocksdb::FSWritableFile {
public:
    using Status = rocksdb::IOStatus;
    Buffer(std::mutex& mutex, std::shared_ptr<Segment> segment) : mutex_(mutex), segment_(std::move(segment)) {}

    using FSWritableFile::Append;
    Status Append(const rocksdb::Slice& bytes, const rocksdb::IOOptions&, rocksdb::IODebugContext*) override {
        const std::lock_guard lock(mutex_);
        segment_->buffer.append(bytes.data(), bytes.size());
        segment_->bytes += bytes.size();
        return Status::OK();
    }
    Status Sync(const rocksdb::IOOptions&, rocksdb::IODebugContext*) override { return Status::OK(); }
    Status Flush(const rocksdb::IOOptions&, rocksdb::IODebugContext*) override { return Status::OK(); }
    Status Close(const rocksdb::IOOptions&, rocksdb::IODebugContext*) override { return Status::OK(); }
    std::uint64_t GetFileSize(const rocksdb::IOOptions&, rocksdb::IODebugContext*) override {
        const std::lock_guard lock(mutex_);
        return segment_->bytes;
    }

private:
    std::mutex& mutex_;
    std::shared_ptr<Segment> segment_;
};

std::unique_ptr<rocksdb::FSWritableFile> CommitLog::create(const std::string& name) {
    auto segment = std::make_shared<Segment>();
    segment->name = name;
    const std::lock_guard lock(buffer_mutex_);
    segments_[log_number(name)] = segment;
    return std::make_unique<Buffer>(buffer_mutex_, std::move(segment));
}

std::uint64_t CommitLog::bytes() const {
    const std::lock_guard lock(buffer_mutex_);
    std::uint64_t sum = 0;
    for (const auto& [number, segment] : segments_) sum += segment->bytes;
    return sum;
}

Result<std::vector<CommitLog::Extent>> CommitLog::write(SyncDepth depth) {
    const std::lock_guard file_lock(file_mutex_);
    if (!failure_) return failure_.error();
    // Write the postponed manifest changes first. They may record the flush of writes whose log file never reached the
    // disk. Those writes are durable only once the manifest is, and later writes must not become durable before them.
    if (auto caught_up = metadata_.catch_up(); !caught_up) return caught_up.error();
    std::vector<std::shared_ptr<Segment>> segments;
    {
        const std::lock_guard lock(buffer_mutex_);
        for (const auto& [number, segment] : segments_) {
            segments.push_back(segment);
            if (segment->unwritten.empty())
                segment->unwritten.swap(segment->buffer);
            else
                segment->unwritten += std::exchange(segment->buffer, {});
        }
    }
    std::vector<Extent> extents;
    for (const auto& segment : segments) {
        if (auto appended = append_unwritten(*segment); !appended) {
            if (is_transient(appended.error())) return fail(Code::no_space, appended.error().detail);
            return (failure_ = fail(Code::io, appended.error().detail)).error();
        }
        if (segment->file) extents.push_back({segment->name, segment->file->size()});
        if (segment->is_synced || (depth == SyncDepth::written && segment == segments.back())) continue;
        if (auto synced = segment->file->sync(); !synced)
            return (failure_ = fail(Code::io, synced.error().detail)).error();
        segment->is_synced = true;
        (void)segment->file->seal();  // If this fails, the previous record of the synced size stays valid.
    }
    return extents;
}

Result<void> CommitLog::append_unwritten(Segment& segment) {
    if (segment.unwritten.empty()) return {};
    if (!segment.file) {
        auto created = disk_.create(segment.name);
        if (!created) return created.error();
        segment.file = std::make_unique<SealedFile>(disk_, segment.name, std::move(*created));
    }
    const std::uint64_t before = segment.file->size();
    const Result<void> appended = segment.file->append(segment.unwritten);
    segment.unwritten.erase(0, segment.file->size() - before);
    // Keep a small buffer for reuse, but free one that a burst of writes has made large.
    if (segment.unwritten.empty() && segment.unwritten.capacity() > 1 << 20) segment.unwritten.shrink_to_fit();
    segment.is_synced = false;
    return appended;
}

Result<void> CommitLog::remove(const std::string& name) {
    {
        const std::lock_guard file_lock(file_mutex_);
        std::shared_ptr<Segment> segment;
        {
            const std::lock_guard lock(buffer_mutex_);
            if (auto known = segments_.extract(log_number(name))) segment = std::move(known.mapped());
        }
        // The file may never have been created, because a memtable can be flushed before any of its log is written.
        if (segment && !std::exchange(segment->file, nullptr)) return {};
    }
    return remove_sealed_file(metadata_, name);
}

}  // namespace ashlar::rocks
