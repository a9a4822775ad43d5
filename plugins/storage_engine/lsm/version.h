// What the engine consists of at one moment: frozen memtables, levels of table files, what is hidden.
//
// Immutable once published, so the loop swaps a pointer and readers keep the version they began with. The
// active memtable stands beside it, since it grows: a Moment names both and the last sequence to see.
#pragma once

#include <memory>
#include <span>
#include <vector>

#include "level.h"
#include "memtable.h"
#include "range_tombstones.h"
#include "table_reader.h"
#include "tuning.h"

namespace ashlar::lsm {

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
    LevelArray levels;
    RangeTombstonesPtr range_tombstones = std::make_shared<const RangeTombstones>();
    std::vector<TableId> tables;  ///< those that may have entries, in ascending order
    /// The sequence at which the latest load became visible. It voids the `whole` marks of all earlier entries.
    Sequence loaded_at = 0;
    std::shared_ptr<const std::atomic<std::size_t>> troubled_files;  ///< See EngineContext.

    std::size_t file_count() const;
    /// The levels to search for files that are damaged, worn or have read errors. It is empty if no file is like that.
    std::span<const Level> troubled_levels() const;
    bool may_hold(TableId table) const { return std::ranges::binary_search(tables, table); }
    void add_table(TableId table);
    /// The number of SSTables in level 0 that wait for compaction, which excludes the damaged ones. Up to eight small
    /// loaded files count as one, because few reads meet more than one of them.
    std::size_t flushed_tables(const Tuning& tuning) const;
    /// The one table of a level below 0 that may hold the key, or nullptr.
    const Table* table_for(std::size_t level, const EntryKey& key) const;
    /// The files of a level that may have entries in these tokens of a table, which in level 0 are all of them.
    std::span<const TablePtr> candidates(std::size_t level, TableId table, TokenRange tokens) const;
};

using VersionPtr = std::shared_ptr<const Version>;

struct Moment {
    VersionPtr version;
    MemtablePtr active;
    Sequence as_of = 0;
};

}  // namespace ashlar::lsm
