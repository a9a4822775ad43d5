#include "log_writer.h"

#include <algorithm>
#include <utility>

#include "kit/invariant.h"
#include "log_record.h"
#include "names.h"
#include "transient_error.h"

namespace ashlar::lsm {
namespace {

// Large enough that a chunk is one good write, small enough that a frame is checked in cache.
constexpr std::size_t chunk_bytes = 256 * 1024;
constexpr std::size_t spare_max = 16;
constexpr std::size_t retirement_bytes = 48;

}  // namespace

LogBuffer::LogBuffer(Random& random, std::uint64_t directory, std::uint64_t next_segment, std::uint64_t segment_bytes)
    : random_(&random), segment_bytes_(segment_bytes) {
    segment_.magic = log_magic;
    segment_.number = next_segment;
    segment_.directory = directory;
    segment_.salt = random_->next();
}

Chunk& LogBuffer::room(std::size_t bytes, Sequence first) {
    kit::invariant(chunks_.empty() || chunks_.back().last + 1 == first,
                   "the commit log's sequence numbers are consecutive");
    if (in_segment_ >= segment_bytes_) cut();
    bool fits = !chunks_.empty() && chunks_.back().segment.number == segment_.number &&
                chunks_.back().bytes.size() + bytes <= chunk_bytes;
    if (!fits) {
        Chunk& chunk = chunks_.emplace_back();
        chunk.segment = segment_;
        chunk.first = first;
        if (!spare_.empty()) {
            chunk.bytes = std::move(spare_.back());
            spare_.pop_back();
        }
        chunk.bytes.reserve(std::max(chunk_bytes, bytes + frame_header_bytes));
        chunk.bytes.assign(frame_header_bytes, 0);
    }
    return chunks_.back();
}

void LogBuffer::close(Chunk& chunk, std::size_t size_before, Sequence last) {
    chunk.last = last;
    bytes_ += chunk.bytes.size() - size_before;
    in_segment_ += chunk.bytes.size() - size_before;
}

void LogBuffer::add_batch(std::span<const Write> batch, Sequence first) {
    Chunk& chunk = room(batch_record_bound(batch), first);
    std::size_t before = chunk.bytes.size();
    put_batch_record(chunk.bytes, batch);
    close(chunk, before, first + batch.size() - 1);
}

void LogBuffer::add_retirement(const Retirement& retirement, Sequence sequence) {
    Chunk& chunk = room(retirement_bytes, sequence);
    std::size_t before = chunk.bytes.size();
    put_retirement_record(chunk.bytes, retirement);
    close(chunk, before, sequence);
}

void LogBuffer::cut() {
    if (in_segment_ != 0) leave(segment_.number);
}

void LogBuffer::leave(std::uint64_t segment) {
    if (segment < segment_.number) return;
    segment_.number = segment + 1;
    segment_.salt = random_->next();
    in_segment_ = 0;
}

void LogBuffer::move_behind(std::uint64_t segment) {
    leave(segment);
    const auto next = std::ranges::find_if(chunks_, [&](const Chunk& chunk) { return chunk.segment.number > segment; });
    const FileHeader to = next != chunks_.end() ? next->segment : segment_;
    for (auto chunk = chunks_.begin(); chunk != next; ++chunk) {
        chunk->segment = to;
        if (to.number == segment_.number) in_segment_ += chunk->bytes.size();
    }
}

std::vector<Chunk> LogBuffer::take() {
    bytes_ = 0;
    return std::move(chunks_);
}

void LogBuffer::give_back(std::vector<Chunk>&& chunks) {
    for (Chunk& chunk : chunks_) chunks.push_back(std::move(chunk));
    chunks_ = std::move(chunks);
    forget_below(0);
}

void LogBuffer::recycle(std::vector<Chunk>&& chunks) {
    for (Chunk& chunk : chunks)
        if (spare_.size() < spare_max && chunk.bytes.capacity() <= 2 * chunk_bytes)
            spare_.push_back(std::move(chunk.bytes));
    chunks.clear();
    if (chunks_.empty()) chunks_ = std::move(chunks);  // keeps the vector's own memory too
}

void LogBuffer::forget_below(std::uint64_t segment) {
    std::erase_if(chunks_, [&](const Chunk& chunk) { return chunk.segment.number < segment; });
    bytes_ = 0;
    for (const Chunk& chunk : chunks_) bytes_ += chunk.bytes.size() - frame_header_bytes;
}

/// Sees to it that so many bytes can be appended without failing half-way for want of room.
Result<void> LogFile::make_room(AppendFile& file, std::uint64_t bytes) {
    std::uint64_t end = file.size() + bytes;
    if (reserve_bytes_ == 0 || end <= reserved_to_) return {};
    for (std::uint64_t ahead : {bytes + reserve_bytes_, bytes}) {
        auto done = file.reserve(ahead);
        if (done) {
            reserved_to_ = file.size() + ahead;
            return {};
        }
        if (!is_transient(done.error())) return {};  // no harm: then the append will tell
        if (ahead == bytes) return done;
    }
    return {};
}

Result<void> LogFile::append(View bytes) {
    const std::uint64_t before = file_->size();
    auto done = file_->append(bytes);
    if (done) {
        segments_.back().second = file_->size();
        return {};
    }
    if (!is_transient(done.error())) return fail(Code::io, done.error().detail);
    is_torn_ = file_->size() != before;
    return done;
}

Result<void> LogFile::sync() {
    auto done = file_->sync();
    // Somebody has removed the segment: what it holds is flushed, and the log goes on in the next
    // (maintenance_wear.cc).
    if (!done && done.error().code == Code::unavailable) return done;
    if (!done) return fail(Code::io, done.error().detail);
    ++syncs_;
    synced_ = std::max(synced_, written_);
    extent_ = std::max(reserved_to_, file_->size());
    return {};
}

Result<void> LogFile::put_mark(View payload) {
    // Says what is durable (and, as a link, that the next segment exists). It is not synced itself: it costs one
    // small write, and lets a start tell rot from an unfinished write after anything but a power cut.
    if (!make_room(*file_, frame_header_bytes + payload.size())) return {};  // a full disk can do without
    mark_.assign(frame_header_bytes, 0);
    mark_.append(payload);
    seal(mark_, written_ + 1, written_);
    auto done = append(mark_);
    return done || is_transient(done.error()) ? Result<void>{} : done;
}

void LogFile::seal(Bytes& bytes, Sequence first, Sequence last) const {
    Frame frame;
    frame.first = first;
    frame.last = last;
    frame.synced = synced_;
    frame.extent = extent_;
    seal_frame(bytes, header_, frame);
}

Result<void> LogFile::begin(const FileHeader& segment) {
    if (file_ != nullptr && written_ > synced_)
        if (auto done = sync(); !done) return done;
    FileHeader header = segment;
    header.synced = synced_;
    std::string aside(log_aside_name);
    auto made = disk_.create(aside);
    if (!made) return is_transient(made.error()) ? made.error() : fail(Code::io, made.error().detail);
    std::uint64_t reserved_before = std::exchange(reserved_to_, 0);
    auto give_up = [&](const Error& error) {
        reserved_to_ = reserved_before;
        made->reset();
        (void)disk_.remove(aside);
        return error;
    };
    if (auto room = make_room(**made, file_header_bytes); !room) return give_up(room.error());
    header.extent = reserved_to_;
    if (auto done = (*made)->append(encode_header(header)); !done) return give_up(done.error());
    if (auto done = (*made)->sync(); !done) return fail(Code::io, done.error().detail);
    if (auto done = disk_.rename(aside, log_name(header.number)); !done) return fail(Code::io, done.error().detail);
    if (auto done = disk_.sync_directory(""); !done) return fail(Code::io, done.error().detail);
    ++syncs_;

    if (file_ != nullptr && !is_torn_) {
        std::swap(reserved_to_, reserved_before);
        Bytes link;
        put_link_record(link, header.number);
        auto done = put_mark(link);
        std::swap(reserved_to_, reserved_before);
        if (!done) return done;
    }
    header_ = header;
    file_ = std::move(*made);
    is_torn_ = false;
    extent_ = std::max(reserved_to_, file_->size());
    segments_.emplace_back(header_.number, file_->size());
    return {};
}

Result<void> LogFile::write_chunk(Chunk& chunk) {
    if (file_ == nullptr || chunk.segment.number != header_.number)
        if (auto done = begin(chunk.segment); !done) return done;
    if (auto done = make_room(*file_, chunk.bytes.size()); !done) return done;
    seal(chunk.bytes, chunk.first, chunk.last);
    if (auto done = append(chunk.bytes); !done) return done;
    written_ = std::max(written_, chunk.last);
    return {};
}

Result<void> LogFile::write(std::vector<Chunk>& chunks, SyncDepth depth, Sequence durable) {
    synced_ = std::max(synced_, durable);
    written_ = std::max(written_, durable);
    for (std::size_t i = 0; i < chunks.size(); ++i) {
        auto done = write_chunk(chunks[i]);
        if (done) continue;
        chunks.erase(chunks.begin(), chunks.begin() + static_cast<std::ptrdiff_t>(i));
        return done;
    }
    if (depth != SyncDepth::synced || file_ == nullptr || written_ <= synced_) return {};
    if (auto done = sync(); !done) {
        if (is_transient(done.error())) chunks.clear();
        return done;
    }
    return put_mark({});
}

void LogFile::forget_segments_below(std::uint64_t number) {
    std::erase_if(segments_, [&](const auto& s) { return s.first < number && s.first != header_.number; });
}

}  // namespace ashlar::lsm
