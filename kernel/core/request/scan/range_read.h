// Reads the entries of a range on this node, not opened by the resolver, for a scan that joins several replicas. Runs
// on a worker thread; a short list that memory holds is read on the loop, since the way there and back would cost more.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "ashlar/storage_engine.h"
#include "wire/scan_line.h"

namespace ashlar::request {

/// So much of a list is read, and joined, on the loop.
inline constexpr std::size_t loop_lines_max = 128, loop_bytes_max = 128 * 1024;

/// What one replica holds of a range, in the order of the scan. `more`: it was cut short by its limits.
class RangePart {
public:
    std::vector<wire::ScanLine> lines;  ///< their bytes are this part's, and stay in place when it is moved
    bool more = false;
    std::uint64_t hash = 0;  ///< of the lines of a list; of those that were kept only once they are compared

    /// Copies a line.
    void keep(const wire::ScanLine& line);
    /// Of the keys and entries that were kept.
    std::size_t bytes() const { return bytes_; }
    void add_to_hash(View key, View entry);
    /// Replicas that give the same have read the same; never 0.
    std::uint64_t digest() const { return hash << 2 | (more ? 3 : 1); }

private:
    char* take_room(std::size_t size);

    std::vector<std::unique_ptr<char[]>> blocks_;
    std::span<char> room_;  ///< what is free of the block that small lines share
    std::size_t bytes_ = 0;
};

struct RangeQuery {
    ScanRange range;
    std::uint32_t entries_max = 0;
    std::uint64_t bytes_max = 0;
    bool is_list = false;      ///< key_window.h
    Bytes stop = {};           ///< of a list: it ends at this key, in reverse below it; empty: with the tokens
    bool only_digest = false;  ///< of a list: only its first line is kept, and that without its entry
};

/// Nothing: a RangeRead must do it.
std::optional<RangePart> read_list_now(StorageEngine& engine, const RangeQuery& query);

class RangeRead final : public Work {
public:
    RangeRead(std::shared_ptr<const Snapshot> snapshot, RangeQuery query)
        : snapshot_(std::move(snapshot)), query_(std::move(query)) {}

    void run() noexcept override { outcome_ = walk(); }
    Result<void> finish() noexcept override { return outcome_; }
    RangePart part;  ///< valid after finish()

private:
    Result<void> walk();

    std::shared_ptr<const Snapshot> snapshot_;
    RangeQuery query_;
    Result<void> outcome_;
};

}  // namespace ashlar::request
