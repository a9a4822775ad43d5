// An open table file: its directory in memory, and its indexes and blocks from the caches or the disk.
//
// Immutable but for what reading it found to be damaged, so loop and lanes share it. Only a lane waits for the
// disk, and only a lane lets go of the last reference (closing a file may block): the engine sees to that. A checksum
// that does not hold is an error (corrupt) and marks the file, so that compaction leaves it alone. An I/O error has the
// same effects once the block counts as lost (read_retries.h).
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <vector>

#include "ashlar/disk.h"
#include "ashlar/storage_engine.h"
#include "block_cache.h"
#include "fault_list.h"
#include "index_cache.h"
#include "table_format.h"

namespace ashlar::lsm {

struct EngineContext;

/// Where a look-up may take a block from.
enum class Reach : std::uint8_t {
    cache,   ///< this engine's own
    memory,  ///< also what the system has in memory: for the loop, which never waits
    disk,
};

/// What the writer of a file knows about it.
struct BuiltTable {
    TableFacts facts;
    Directory directory;
    std::vector<IndexPtr> indexes;  ///< of the sections that were written since the last finish()
};

class Table {
public:
    /// Opens a file the manifest names. A damaged one is opened all the same, and every read that crosses it
    /// fails; a missing one, a newer format or a disk that fails every read is an error.
    static Result<std::shared_ptr<Table>> open(EngineContext& context, const TableFacts& facts);
    /// Opens a file just written.
    static Result<std::shared_ptr<Table>> adopt(EngineContext& context, const std::string& path, BuiltTable built);

    ~Table() { *troubled_files_ -= is_troubled_ ? 1 : 0; }

    const TableFacts& facts() const { return facts_; }
    std::string name() const;
    /// The memory that it needs outside the caches.
    std::uint64_t memory_bytes() const { return memory_bytes_; }
    /// The bytes after its footer, which a migration leaves if it is interrupted.
    std::uint64_t unused_bytes() const { return unused_bytes_; }
    /// Returns nullptr if the file has nothing of the table.
    const Portion* portion(TableId table) const;
    /// The sections of one of this file's portions. The file must not be broken.
    const PortionDirectory& directory(const Portion& portion) const {
        return directory_[static_cast<std::size_t>(&portion - facts_.portions.data())];
    }

    struct Lookup {
        Found::State state = Found::State::absent;
        View entry;
        BlockPtr pin;
        int reads = 0;  ///< of blocks and indexes that were not in a cache
    };
    /// Finds the entry of a key. `hash` is bloom_hash(key).
    Result<Lookup> get(const EntryKey& key, std::uint64_t hash, Reach reach, BlockCache& cache) const;
    /// Asks only the Bloom filter, which may have to be read. It returns true if that fails.
    bool may_hold(const EntryKey& key, std::uint64_t hash) const;

    /// Returns an index from the cache, or reads it. nullptr: more than `reach` allows.
    Result<IndexPtr> index(const Section& section, Reach reach, std::optional<IndexCache::Offer> offer) const;
    /// Block i from the file, unpacked. nullptr: more than `reach` allows.
    Result<BlockPtr> read_block(const SectionIndex& index, std::size_t i, Reach reach) const;
    /// Bytes of the data blocks from..to (both included), as they lie on the disk. Where several fail together nothing
    /// is marked: each has to be read alone to know which is bad.
    Result<void> read_sealed(const SectionIndex& index, std::size_t from, std::size_t to, Bytes& out) const;
    /// The raw bytes of block i out of its sealed bytes.
    Result<Bytes> unseal(const SectionIndex& index, std::size_t i, View sealed) const;
    /// A block whose checksum holds does not hold together.
    Error malformed(const SectionIndex& index, std::size_t i) const;

    /// Reads an index from the disk even if it is cached. If it is bad there, then the cached one is returned instead,
    /// the file is marked as worn, and `wear` says why.
    Result<IndexPtr> verify_index(const Section& section, std::optional<Error>& wear) const;
    /// Checks the directory and the footer again, from the disk. Marks nothing: reads do without them.
    Result<std::uint64_t> verify_ends() const;

    /// Why the whole file cannot be read, if so. It then has a fault for each portion.
    /// After an I/O error, read_again() may end this state at any time.
    std::optional<Error> broken() const;
    const FaultList& faults() const { return faults_; }
    /// Repeats the read of a fault that has a ReadError. If it finds wrong bytes, it succeeds and notes them as a new
    /// fault. Only maintenance calls it.
    Result<void> read_again(EngineContext& context, const Fault& fault) const;
    bool damaged() const { return damaged_.load(std::memory_order_relaxed); }
    void mark_damaged() const {
        note_trouble();
        damaged_.store(true, std::memory_order_relaxed);
    }
    /// Its bad blocks may be hidden by now: let it be written anew.
    void forgive() const { damaged_.store(is_broken_, std::memory_order_relaxed); }
    /// Something is bad on the disk, or the file has no name there any more. All that is in memory or still open, so
    /// it is written anew before a start needs it.
    bool worn() const { return worn_.load(std::memory_order_relaxed); }
    void mark_worn() const {
        note_trouble();
        worn_.store(true, std::memory_order_relaxed);
    }
    /// The result of sample_gain(), once that has run.
    std::optional<std::uint64_t> sampled_gain() const { return sampled_gain_; }
    /// Only the event loop uses these two.
    void set_sampled_gain(std::uint64_t bytes) const { sampled_gain_ = bytes; }

private:
    Table(TableFacts facts, const EngineContext& context);
    void note_trouble() const { *troubled_files_ += is_troubled_.exchange(true) ? 0 : 1; }
    void take_directory(EngineContext& context, Directory directory) const;
    Result<Directory> read_directory(std::uint64_t& bytes_read) const;
    Result<const Portion*> locate(const EntryKey& key, std::size_t& section) const;
    Result<IndexPtr> read_index(const Section& section, Reach reach) const;
    Result<void> read(std::uint64_t offset, std::uint64_t bytes, Bytes& out) const;
    Error with_place(std::uint64_t offset, const Error& error) const;
    Error note(Fault fault, BlockPlace place, const Error& error) const;
    Error note(const Section& section, const Error& error) const;
    void note_rest(const Fault& first, const Error& error) const;

    TableFacts facts_;
    std::vector<TableId> tables_;  ///< of the portions, close together for a quick search
    SealSeed seed_;
    std::unique_ptr<ReadFile> file_;
    // These three are set once, and nobody uses them while is_broken_ is true.
    mutable Directory directory_;
    mutable std::shared_ptr<IndexCache> index_cache_;
    mutable std::shared_ptr<IndexCache::Shelf> indexes_;
    mutable std::atomic<bool> is_broken_{true};
    mutable std::atomic<std::uint64_t> memory_bytes_{0};
    std::uint64_t unused_bytes_ = 0;
    std::shared_ptr<std::atomic<std::size_t>> troubled_files_;
    mutable std::atomic<bool> is_troubled_{false};
    mutable std::atomic<bool> damaged_{false};
    mutable std::atomic<bool> worn_{false};
    mutable FaultList faults_;
    mutable std::optional<std::uint64_t> sampled_gain_;
};

using TablePtr = std::shared_ptr<const Table>;

}  // namespace ashlar::lsm
