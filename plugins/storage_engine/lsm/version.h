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

namespace ashlar::lsm {

inline constexpr std::size_t level_count = 7;

using MemtablePtr = std::shared_ptr<const Memtable>;

inline std::uint64_t bytes_of(std::span<const TablePtr> tables) {
    std::uint64_t sum = 0;
    for (const TablePtr& table : tables) sum += table->facts().file_bytes;
    return sum;
}

/// Whether a range tombstone may hide some of a file.
inline bool conceals(const RangeTombstone& range_tombstone, const TableFacts& facts) {
    return facts.through < range_tombstone.sequence && range_tombstone.tokens.first <= facts.last.token &&
           facts.first.token <= range_tombstone.tokens.last;
}

struct Version {
    std::vector<MemtablePtr> frozen;                        ///< oldest first
    std::array<std::vector<TablePtr>, level_count> levels;  ///< 0: any order; deeper: by key, not overlapping
    RangeTombstonesPtr range_tombstones = std::make_shared<const RangeTombstones>();

    /// The number of SSTables in level 0 that wait for compaction, which excludes the damaged ones.
    std::size_t flushed_tables() const;
    /// The one table of a level below 0 that may hold the key, or nullptr.
    const Table* table_for(std::size_t level, const EntryKey& key) const;
    /// Puts a level below 0 in order.
    static void sort_level(std::vector<TablePtr>& level);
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
