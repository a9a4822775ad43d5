// Decides where a compaction ends one SSTable and begins the next.
#pragma once

#include <algorithm>
#include <span>
#include <vector>

#include "table_builder.h"
#include "version.h"

namespace ashlar::lsm {

class FileBoundaries {
public:
    /// `inputs` is ascending by address. `divides` says that the purpose of the rewrite is to divide one file.
    FileBoundaries(const Tuning& tuning, const Version& version, std::uint32_t level,
                   const std::vector<const Table*>& inputs, bool divides)
        : tuning_(tuning), inputs_(inputs), beside_(version.levels[level]), divides_(divides) {
        while (++level < level_count && below_.empty()) {
            below_ = version.levels[level];
            overlap_bytes_max_ =
                std::clamp(version.levels[level].bytes() / 32, tuning.table_bytes / 2, tuning.overlap_bytes_max());
        }
    }

    /// Announces the next table, of which the inputs have this many bytes.
    void begin_table(std::uint64_t bytes) { table_bytes_ = bytes; }

    /// Whether `file`, which may be nullptr, must end before this key. Call it for every key, in order.
    bool ends_before(const TableBuilder* file, const EntryKey& key) {
        const TreeKey next = in_tree(key);
        bool has_passed_neighbour = false;
        for (; !beside_.empty() && beside_.front()->facts().last.in_tree() < next; beside_ = beside_.subspan(1))
            has_passed_neighbour |= !std::ranges::binary_search(inputs_, beside_.front().get());
        const std::uint64_t earlier = overlap_bytes_;
        for (; !below_.empty() && below_.front()->facts().last.in_tree() < next; below_ = below_.subspan(1))
            overlap_bytes_ += below_.front()->facts().file_bytes;
        const bool ends = file == nullptr || has_passed_neighbour || is_complete(*file, key, overlap_bytes_ != earlier);
        if (ends) overlap_bytes_ = 0;
        return ends && file != nullptr;
    }

private:
    bool is_complete(const TableBuilder& file, const EntryKey& key, bool has_passed_below) const {
        // A table is not begun in a shared file unless it fits, because each of its pieces would overlap all of it
        // below.
        const std::uint64_t shared_bytes = tuning_.shared_table_bytes();
        if (key.table != file.last_table())
            return file.bytes() + table_bytes_ > shared_bytes ||
                   overlap_bytes_ >= std::min(10 * shared_bytes, overlap_bytes_max_);
        if (file.bytes() >= tuning_.table_bytes) return true;
        // A file also ends where a file of the level below does, once it overlaps a fair share of that level. Its own
        // compaction then needs little extra disk space, and rewrites no file for the sake of a few keys at its edge.
        return has_passed_below && overlap_bytes_ >= overlap_bytes_max_ &&
               (divides_ || file.bytes() >= tuning_.table_bytes / 64);
    }

    const Tuning& tuning_;
    const std::vector<const Table*>& inputs_;
    /// The files that the output has not passed yet: those of its own level, and of the next occupied one.
    std::span<const TablePtr> beside_, below_;
    std::uint64_t overlap_bytes_ = 0;  ///< The size of the files below that the current file has passed.
    std::uint64_t overlap_bytes_max_ = ~std::uint64_t{0};
    std::uint64_t table_bytes_ = 0;
    bool divides_;
};

}  // namespace ashlar::lsm
