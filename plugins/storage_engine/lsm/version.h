// What the engine consists of at one moment: frozen memtables, levels of table files, what is hidden.
//
// Immutable once published, so the loop swaps a pointer and readers keep the version they began with. The
// active memtable stands beside it, since it grows: a Moment names both and the last sequence to see.
#pragma once

#include <array>
#include <memory>
#include <span>
#include <vector>

#include "memtable.h"
#include "range_tombstones.h"
#include "table_reader.h"
#include "tuning.h"

namespace ashlar::lsm {

inline constexpr std::size_t level_count = 7;

using MemtablePtr = std::shared_ptr<const Memtable>;

inline std::uint64_t bytes_of(std::span<const TablePtr> tables) {
    std::uint64_t sum = 0;
    for (const TablePtr& table : tables) sum += table->facts().file_bytes;
    return sum;
}

/// Whether a range tombstone may hide some of a file.
bool conceals(const RangeTombstone& range_tombstone, const Table& table);

/// Returns the files of a sorted level whose ranges reach into these tokens of a table.
std::span<const TablePtr> files_of(std::span<const TablePtr> level, TableId table, TokenRange tokens);
/// Returns the files of a sorted level whose ranges reach into the range from `first` to `last`.
std::span<const TablePtr> files_between(std::span<const TablePtr> level, const OwnedKey& first, const OwnedKey& last);

struct Version {
    std::vector<MemtablePtr> frozen;  ///< oldest first
    /// Level 0 is in any order. The deeper ones are in the order of the tree, and their files do not overlap.
    std::array<std::vector<TablePtr>, level_count> levels;
    std::array<std::uint64_t, level_count> level_bytes{};  ///< Whoever changes `levels` calls count_bytes().
    std::array<std::uint64_t, level_count> loaded_bytes{};  ///< The part of that which is in loaded files.
    RangeTombstonesPtr range_tombstones = std::make_shared<const RangeTombstones>();
    std::vector<TableId> tables;  ///< those that may have entries, in ascending order
    /// The sequence at which the latest load became visible. It voids the `whole` marks of all earlier entries.
    Sequence loaded_at = 0;

    void count_bytes();
    bool may_hold(TableId table) const { return std::ranges::binary_search(tables, table); }
    void add_table(TableId table);
    /// The number of SSTables in level 0 that wait for compaction, which excludes the damaged ones. Up to eight small
    /// loaded files count as one, because few reads meet more than one of them.
    std::size_t flushed_tables(const Tuning& tuning) const;
    /// The one table of a level below 0 that may hold the key, or nullptr.
    const Table* table_for(std::size_t level, const EntryKey& key) const;
    /// The files of a level that may have entries in these tokens of a table, which in level 0 are all of them.
    std::span<const TablePtr> candidates(std::size_t level, TableId table, TokenRange tokens) const;
    /// Adds files to a level, and keeps it in order.
    void insert(std::size_t level, std::span<const TablePtr> added);
    /// Whether each table of a sorted level ends before the next one begins.
    static bool is_disjoint(const std::vector<TablePtr>& level);
};

using VersionPtr = std::shared_ptr<const Version>;

struct Moment {
    VersionPtr version;
    MemtablePtr active;
    Sequence as_of = 0;
};

}  // namespace ashlar::lsm
