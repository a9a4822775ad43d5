// Reads and writes one key in this node's storage engine, for a coordinator on this node or on another.
//
// A call returns its result if that is available from memory. If it needs a worker thread or a sync, the listener
// receives the result later, together with the `name` of the request. Event loop only.
#pragma once

#include <memory>
#include <optional>

#include "ashlar/storage_engine.h"
#include "base/slab.h"
#include "port/works.h"
#include "request/memory_pools.h"
#include "tables/group_commit.h"
#include "tables/hint_store.h"

namespace ashlar::request {

struct LocalRead {
    base::SlotId name;
    EntryKey key;
    bool may_wait = true;         ///< If false, the read does not go to the disk.
    bool complete = true;         ///< Whether this node has all data of the key's range. Copied to the result.
    Instant until = port::never;  ///< The deadline, after which no result is needed.
    bool returned = false;        ///< Copied to LocalReadResult::returned.
    bool is_lookup = false;       ///< Copied to the result, to tell a write's own lookup from a quorum read.
};
struct LocalReadResult {
    bool ok = true;
    Error error;
    View entry;              ///< Empty if the key has no entry. It is valid until the next call to the replica.
    bool complete = true;    ///< The replica has all data of the key's range, so its response counts towards R.
    std::uint64_t hash = 0;  ///< The entry's hash as reported by a remote replica, or 0 if there is none.
    bool returned = false;   ///< The replica was down recently, and may await hints (handoff/awaited_hints.h).
    bool is_lookup = false;
    Instant began{0};  ///< For Listener::read_done(), when the read was handed to a worker thread.
};
/// Whether a replica whose entry has the hash `held` (0 for none) needs read repair with the merged entry. A tombstone
/// is not sent to a replica that holds nothing, because the replica may have purged it.
constexpr bool is_behind(std::uint64_t held, std::uint64_t joined, bool shows_value) {
    return held != joined && (held != 0 || shows_value);
}

struct LocalWrite {
    base::SlotId name;
    EntryKey key;
    View entry;
    Sync sync = Sync::always;  ///< Never Sync::table_default.
    NodeId absent;             ///< If set, the entry is also stored as a hint for this replica, in the same batch.
    Sequence seen = 0;         ///< The engine's sequence number when the entry being updated was read, or 0.
    bool is_handoff = false;   ///< The write delivers a hint, so no client waits for it.
};
struct LocalWriteResult {
    bool ok = true;
    Error error;
    bool synced = false;
    tables::WritePause pause = {};  ///< The pause before the sync that the write waited for.
};

class LocalReplica final : private tables::GroupCommit::Listener {
public:
    /// Receives the results that were not available at once.
    class Listener {
    public:
        virtual void read_done(const port::Turn& turn, base::SlotId name, const LocalReadResult& answer) = 0;
        virtual void write_done(const port::Turn& turn, base::SlotId name, const LocalWriteResult& answer) = 0;

    protected:
        ~Listener() = default;
    };

    LocalReplica(StorageEngine& engine, port::Works& works, tables::GroupCommit& syncs, tables::HintStore& hints,
                 MemoryPools& memory, Listener& listener)
        : engine_(engine),
          works_(works),
          syncs_(syncs),
          hints_(hints),
          memory_(memory.shared_from_this()),
          listener_(listener),
          found_(Found{}) {}

    /// Returns nullopt if the result will go to the listener, or if the entry is not in memory and `may_wait` is false.
    std::optional<LocalReadResult> read(const port::Turn& turn, const LocalRead& ask);
    /// Returns nullopt if the result will go to the listener. If there is no space for a hint, nothing is applied.
    std::optional<LocalWriteResult> write(const port::Turn& turn, const LocalWrite& ask);
    /// Like write(), for an entry that is already applied as `sequence` and only has to become durable.
    std::optional<LocalWriteResult> confirm(const port::Turn& turn, base::SlotId name, Sequence sequence, Sync sync);
    /// Returns the engine's sequence number of the last write that was made through this object.
    Sequence applied() const { return applied_; }

private:
    Result<Sequence> apply(const LocalWrite& ask);
    Result<Sequence> apply_hinted(const LocalWrite& ask);
    void durable(const port::Turn& turn, base::SlotId name, const Result<void>& outcome) override;

    StorageEngine& engine_;
    port::Works& works_;
    tables::GroupCommit& syncs_;
    tables::HintStore& hints_;
    std::shared_ptr<MemoryPools> memory_;
    Listener& listener_;
    Result<Found> found_;  ///< Owns the bytes of the last result.
    Sequence applied_ = 0;
};

}  // namespace ashlar::request
