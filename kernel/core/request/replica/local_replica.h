// Reads and writes one key on this node, for a coordinator here or (as a request of another node) elsewhere.
//
// If memory has the answer, the call returns it. If it takes a worker thread or a sync, the listener gets it later,
// with the `name` of the request. Loop only.
#pragma once

#include <optional>

#include "ashlar/storage_engine.h"
#include "base/slab.h"
#include "port/works.h"
#include "tables/group_commit.h"
#include "tables/hint_store.h"

namespace ashlar::request {

struct LocalRead {
    base::SlotId name;
    EntryKey key;
    bool may_wait = true;         ///< false: do not look on the disk
    bool complete = true;         ///< passed on to the result: whether this node held the whole range when it was asked
    Instant until = port::never;  ///< no answer is needed afterwards
    bool returned = false;        ///< passed on as `complete` is
    bool is_lookup = false;       ///< Passed on too, because a read of the same name may still be in progress.
};
struct LocalReadResult {
    bool ok = true;
    Error error;
    View entry;              ///< empty: nothing is held. Valid until the replica is called again.
    bool complete = true;    ///< the owner holds the whole range; otherwise its answer does not count
    std::uint64_t hash = 0;  ///< of the entry, if another node sent it; 0: it holds nothing, or the hash is not known
    bool returned = false;   ///< an owner that others may still hold hints for (handoff/awaited_hints.h)
    bool is_lookup = false;
    Instant began{0};  ///< For Listener::read_done(), when the read was handed to a worker thread.
};
/// Whether an owner that holds the entry with hash `held` (0: nothing) needs the joined one. If the joined one shows no
/// value and the owner holds nothing, it may have purged the tombstone. Then it does not get it again.
constexpr bool is_behind(std::uint64_t held, std::uint64_t joined, bool shows_value) {
    return held != joined && (held != 0 || shows_value);
}

struct LocalWrite {
    base::SlotId name;
    EntryKey key;
    View entry;
    Sync sync = Sync::always;  ///< not table_default
    NodeId absent;             ///< not 0: the entry is also stored as a hint for this owner, in the same batch
    Sequence seen = 0;         ///< StorageEngine::apply_update(); 0: the entry may lack what is held
};
struct LocalWriteResult {
    bool ok = true;
    Error error;
    bool synced = false;
};

class LocalReplica final : private tables::GroupCommit::Listener {
public:
    /// Gets the answers that took longer than the call.
    class Listener {
    public:
        virtual void read_done(const port::Turn& turn, base::SlotId name, const LocalReadResult& answer) = 0;
        virtual void write_done(const port::Turn& turn, base::SlotId name, const LocalWriteResult& answer) = 0;

    protected:
        ~Listener() = default;
    };

    LocalReplica(StorageEngine& engine, port::Works& works, tables::GroupCommit& syncs, tables::HintStore& hints,
                 Listener& listener)
        : engine_(engine), works_(works), syncs_(syncs), hints_(hints), listener_(listener), found_(Found{}) {}

    /// nullopt: the answer comes later, or, without may_wait, the entry is not in memory.
    std::optional<LocalReadResult> read(const port::Turn& turn, const LocalRead& ask);
    /// nullopt: the answer comes later. If a hint finds no space, nothing is applied.
    std::optional<LocalWriteResult> write(const port::Turn& turn, const LocalWrite& ask);
    /// Like write(), for an entry that is already applied: answers when `sequence` is as durable as `sync` asks.
    std::optional<LocalWriteResult> confirm(const port::Turn& turn, base::SlotId name, Sequence sequence, Sync sync);
    /// The sequence of the last write through this object.
    Sequence applied() const { return applied_; }

private:
    Result<Sequence> apply(const LocalWrite& ask);
    Result<Sequence> apply_hinted(const LocalWrite& ask);
    void durable(const port::Turn& turn, base::SlotId name, const Result<void>& outcome) override;

    StorageEngine& engine_;
    port::Works& works_;
    tables::GroupCommit& syncs_;
    tables::HintStore& hints_;
    Listener& listener_;
    Result<Found> found_;  ///< owns the bytes of the last answer
    Sequence applied_ = 0;
};

}  // namespace ashlar::request
