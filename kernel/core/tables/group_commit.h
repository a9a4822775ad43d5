// Group commit: decides when the log is written and synced, and tells each write when it is durable.
//
// One sync at the end of a turn covers all that was applied in it; what is applied meanwhile waits for the next one.
// That one waits a moment for the next writes of the clients just answered: beginning without them would split the
// clients in two groups for good, and cost twice as many syncs. Writes with `interval` or `never` do not wait, but the
// log is written within write_interval, and synced within sync_interval for those with `interval`. A failed sync is
// final: the engine has stopped writes, every waiter gets the first error, and no other sync is started. Only a full
// disk is not final: the waiters are told, the engine keeps what it could not write, and the sync is tried again. Loop
// only.
//
// While the engine's maintenance falls behind, every write waits for a sync, and syncs are spaced further and further
// apart. Clients thus slow down to the rate that the engine can sustain, before it has to reject their writes.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "ashlar/storage_engine.h"
#include "base/slab.h"
#include "port/limits.h"
#include "port/works.h"

namespace ashlar::tables {

/// The period between two syncs for which a write slowdown holds back the second one.
struct WritePause {
    Instant began{0}, ended{0};
};

class GroupCommit {
public:
    /// Called once for each waiter: durable, or why not.
    class Listener {
    public:
        virtual void durable(const port::Turn& turn, base::SlotId name, const Result<void>& outcome) = 0;

    protected:
        ~Listener() = default;
    };
    using After = std::function<void(const port::Turn&)>;

    GroupCommit(StorageEngine& engine, port::Works& works, const port::Limits& limits)
        : engine_(engine), works_(works), limits_(limits), synced_(engine.stats().synced) {}
    GroupCommit(const GroupCommit&) = delete;
    GroupCommit& operator=(const GroupCommit&) = delete;

    /// Something was applied that no request waits for.
    void note(const port::Turn& turn, Sync mode);
    /// Calls `whom` with this name when all up to `until` is durable. Not needed if synced() has reached it.
    void wait(Listener& whom, base::SlotId name, Sequence until);
    /// Whether a write has to wait() even if its sync mode does not ask for that.
    bool delays_writes() const { return write_delay_.us != 0; }
    /// Records that a client's write has arrived, and whether the engine has rejected it as overloaded.
    void note_arrival(Instant now, bool is_rejected) {
        if (is_rejected || (delays_writes() && (under_way_ || now < pause_.ended))) has_held_back_ = true;
    }
    /// Returns whether a client's write has been rejected or has had to wait for a pause since the previous call.
    bool take_has_held_back() { return std::exchange(has_held_back_, false); }
    /// The latest pause. While waiters are being called, it is the one that preceded their sync.
    const WritePause& pause() const { return pause_; }
    Sequence synced() const { return synced_; }
    /// Calls back once all that was applied or retired before this call is durable. Never after a failure.
    void after_all(After after);

    /// Starts what is due. Call at the end of a turn, and when woken.
    void pump(const port::Turn& turn);
    /// When pump() has something to do without a waiter; port::never: not at all.
    Instant due() const;
    bool quiet() const { return !under_way_ && !demanded_ && waiting_.empty() && after_.empty(); }
    /// The last sync failed: what waits for durability may wait long, or for ever.
    bool failed() const { return failure_.has_value() || not_before_ != Instant{0}; }
    /// How many syncs have succeeded that concerned nobody but writes.
    std::uint64_t plain_syncs() const { return plain_syncs_; }

private:
    struct Waiter {
        Listener* whom = nullptr;
        base::SlotId name;
        Sequence until = 0;
    };
    void update_write_delay(Instant now);
    void start(const port::Turn& turn, SyncDepth depth);
    void finished(const port::Turn& turn, SyncDepth depth, const Result<void>& outcome);
    void disk_full(const port::Turn& turn, const Error& error);
    void release(const port::Turn& turn, Sequence synced, const Result<void>& outcome);

    StorageEngine& engine_;
    port::Works& works_;
    const port::Limits& limits_;
    std::deque<Waiter> waiting_;  ///< sorted by sequence
    std::vector<After> after_;    ///< called after the next sync
    std::vector<After> covered_;  ///< called after the sync under way
    Sequence synced_ = 0;
    std::uint64_t plain_syncs_ = 0;
    Instant write_due_ = port::never;
    Instant sync_due_ = port::never;
    Instant not_before_{0};  ///< pause after a full disk
    bool demanded_ = false;
    bool under_way_ = false;
    std::optional<Error> failure_;
    Instant began_{0};          ///< the sync under way, or the last one
    std::size_t group_ = 0;     ///< writes that waited when the last sync ended, served by it or not
    Instant gathers_until_{0};  ///< the next sync begins then, or with so many writes
    bool gathers_ = false;
    Duration write_delay_{0};  ///< The pause between syncs that slows writes down.
    Instant delay_update_at_{0};
    WritePause pause_;
    bool has_held_back_ = false;
};

}  // namespace ashlar::tables
