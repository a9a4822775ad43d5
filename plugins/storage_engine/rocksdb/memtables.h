// Accounts for the contents of RocksDB's memtables, and decides when one is full.
//
// RocksDB's own measure of a memtable depends on the random heights in its skip list. Counting here makes flushes
// reproducible in the simulator, and gives the sizes of the tables. Event loop only.
#pragma once

#include <deque>
#include <vector>

#include "database.h"

namespace ashlar::rocks {

class Memtables {
public:
    Memtables(Database& database, const Joiner& joiner, std::uint64_t memtable_bytes, Sequence applied);

    /// Freezes the active memtable if it is full. Fails with overloaded if flushes or compactions are too far behind.
    Result<void> make_room();
    /// Freezes the active memtable unless it is empty, and schedules a flush of all frozen ones.
    void freeze();
    void forget_flushed();

    /// Accounts for a write. Returns true once in every few writes of the same key, in which case the caller should
    /// combine the key's merge operands.
    bool note_write(const Write& write, Sequence sequence);
    void note_own_write(std::uint64_t bytes, std::uint64_t records);
    /// Whether the key may have been written after `sequence`. False positives are possible, but no false negatives.
    bool is_written_since(const EntryKey& key, Sequence sequence) const;

    std::size_t frozen_count() const { return frozen_.size(); }
    std::uint64_t frozen_bytes() const;
    std::uint64_t bytes() const { return active_.bytes + frozen_bytes(); }
    void add_usage_to(Usage& sum) const;

private:
    struct Memtable {
        Usage usage;
        std::uint64_t bytes = 0;
        Sequence after = 0;  ///< All writes in the memtable have higher sequence numbers than this.
    };
    /// One slot of a hash table that remembers the latest write of any key that hashes to the slot.
    struct RecentWrite {
        Sequence sequence = 0;
        std::uint32_t entry_bytes = 0;
        std::uint16_t fingerprint = 0;
        std::uint8_t writes = 0;
        bool has_value = false;
    };

    Database& database_;
    const Joiner& joiner_;
    const std::uint64_t memtable_bytes_;
    Sequence latest_;
    Memtable active_;
    std::deque<Memtable> frozen_;
    std::vector<RecentWrite> recent_;
};

}  // namespace ashlar::rocks
