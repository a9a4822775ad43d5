// The SSTables of one level, with their totals.
//
// A level is immutable and its copies share one list, so the event loop can copy a version in constant time. Building
// or freeing a list takes time in proportion to its length, and is therefore left to worker threads.
#pragma once

#include <array>
#include <memory>
#include <span>
#include <vector>

#include "table_reader.h"

namespace ashlar::lsm {

class Level {
public:
    Level() = default;
    explicit Level(std::vector<TablePtr> files);

    const TablePtr* begin() const { return files_.data(); }
    const TablePtr* end() const { return files_.data() + files_.size(); }
    std::size_t size() const { return files_.size(); }
    bool empty() const { return files_.empty(); }
    const TablePtr& operator[](std::size_t i) const { return files_[i]; }

    std::uint64_t bytes() const { return bytes_; }
    /// The part of bytes() that is in files of bulk loads.
    std::uint64_t loaded_bytes() const { return loaded_bytes_; }
    std::uint64_t entries() const { return entries_; }
    std::uint64_t memory_bytes() const { return memory_bytes_; }

    /// Whether each file ends before the next one begins.
    bool is_disjoint() const;
    /// The list itself. Whoever releases it last frees it.
    std::shared_ptr<const void> list() const { return list_; }

private:
    std::shared_ptr<const std::vector<TablePtr>> list_;
    std::span<const TablePtr> files_;
    std::uint64_t bytes_ = 0, loaded_bytes_ = 0, entries_ = 0, memory_bytes_ = 0;
};

inline constexpr std::size_t level_count = 7;

/// Level 0 is in any order. The deeper ones are in the order of the tree, and their files do not overlap.
using LevelArray = std::array<Level, level_count>;

/// Adds files to a level, and keeps it in order.
void insert_files(LevelArray& levels, std::size_t level, std::span<const TablePtr> added);
/// Takes files out of the levels that have them, and returns how many it has found.
std::size_t remove_files(LevelArray& levels, std::span<const TablePtr> removed);

}  // namespace ashlar::lsm
