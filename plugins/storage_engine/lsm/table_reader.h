// An open table file: filter and index in memory, blocks from the cache or the disk.
//
// Immutable but for what reading it found to be damaged, so loop and lanes share it. Only a lane waits for the
// disk, and only a lane lets go of the last reference (closing a file may block): the engine sees to that. A checksum
// that does not hold is an error (corrupt) and marks the file, so that compaction leaves it alone.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <vector>

#include "ashlar/disk.h"
#include "ashlar/storage_engine.h"
#include "block_cache.h"
#include "table_format.h"

namespace ashlar::lsm {

/// Where a look-up may take a block from.
enum class Reach : std::uint8_t {
    cache,   ///< this engine's own
    memory,  ///< also what the system has in memory: for the loop, which never waits
    disk,
};

class Table {
public:
    /// Opens a file the manifest names. A damaged one is opened all the same, and every read that crosses it
    /// fails; a missing one or a newer format is an error.
    static Result<std::shared_ptr<Table>> open(Disk& disk, const std::string& path, const TableFacts& facts,
                                               std::uint64_t directory);

    /// Opens a file just written, whose parts are at hand.
    static Result<std::shared_ptr<Table>> adopt(Disk& disk, const std::string& path, TableParts parts,
                                                std::uint64_t directory);

    struct Lookup {
        Found::State state = Found::State::absent;
        View entry;
        BlockPtr pin;
        bool was_read = false;  ///< its block was not in the cache
    };
    /// The entry of a key this table may hold (see covers). `hash` is bloom_hash(key).
    Result<Lookup> get(const EntryKey& key, std::uint64_t hash, Reach reach, BlockCache& cache) const;

    bool covers(const EntryKey& key) const {
        return !before(key, facts_.first.view()) && !before(facts_.last.view(), key);
    }
    /// No block need be read to know that the key is not here.
    bool excludes(const EntryKey& key, std::uint64_t hash) const;

    const TableFacts& facts() const { return facts_; }
    const BlockIndex& index() const { return index_; }
    /// What it has of each table, by its share of the file. No value: it was written by an earlier build, or is
    /// damaged.
    const std::optional<TableSizes>& table_sizes() const { return table_sizes_; }
    std::uint64_t memory_bytes() const { return filter_.capacity() + index_.memory_bytes() + sizeof *this; }

    /// Block i from the file, unpacked. nullptr: more than `reach` allows.
    Result<BlockPtr> read_block(std::size_t i, Reach reach) const;
    /// Bytes of the data blocks from..to (both included), as they lie on the disk. Where several fail together nothing
    /// is marked: each has to be read alone to know which is bad.
    Result<void> read_sealed(std::size_t from, std::size_t to, Bytes& out) const;
    /// The raw bytes of block i out of its sealed bytes.
    Result<Bytes> unseal(std::size_t i, View sealed) const;

    /// Why the whole file cannot be read, if so.
    const std::optional<Error>& broken() const { return broken_; }
    /// How often reading it failed (not for a checksum, nor for what passes).
    std::uint32_t read_failures() const { return read_failures_.load(std::memory_order_relaxed); }
    bool damaged() const { return damaged_.load(std::memory_order_relaxed); }
    void mark_damaged() const { damaged_.store(true, std::memory_order_relaxed); }
    /// Its bad blocks may be hidden by now: let it be written anew.
    void forgive() const { damaged_.store(broken_.has_value(), std::memory_order_relaxed); }
    /// Filter, index, facts or footer are bad on the disk, or the file has no name there any more. All that is in
    /// memory or still open, so it is written anew before a start needs it.
    bool worn() const { return worn_.load(std::memory_order_relaxed); }
    void mark_worn() const { worn_.store(true, std::memory_order_relaxed); }
    /// A block whose checksum holds does not hold together.
    Error malformed(std::size_t i) const { return corrupt(i, "malformed block"); }
    /// Whether reading it met damage in block i.
    bool is_bad(std::size_t i) const { return (bad_[i / 64].load(std::memory_order_relaxed) >> i % 64 & 1) != 0; }
    std::vector<std::size_t> bad_blocks() const;
    std::string name() const;
    /// Checks filter, index, facts and footer again, from the disk. Marks nothing: reads do without them.
    Result<std::uint64_t> verify_ends() const;

private:
    Table(const TableFacts& facts, std::uint64_t directory) : facts_(facts), seed_{directory, facts.number} {}
    Result<void> read_ends();
    Result<Bytes> read_part(BlockPlace place, const char* what) const;
    Result<Footer> read_footer() const;
    void take_index(BlockIndex&& index);
    void take_sizes(std::optional<TableSizes> before_packing);
    Error bad_at(std::uint64_t offset, const std::string& why) const;
    Error corrupt(std::size_t i, const std::string& why) const;
    void mark_bad(std::size_t i) const;

    TableFacts facts_;
    SealSeed seed_;
    std::unique_ptr<ReadFile> file_;
    Bytes filter_;
    BlockIndex index_;
    std::optional<TableSizes> table_sizes_;
    std::optional<Error> broken_;
    mutable std::atomic<bool> damaged_{false};
    mutable std::atomic<bool> worn_{false};
    mutable std::atomic<std::uint32_t> read_failures_{0};
    mutable std::vector<std::atomic<std::uint64_t>> bad_;  ///< a bit for each block. Loop and lanes add
};

using TablePtr = std::shared_ptr<const Table>;

}  // namespace ashlar::lsm
