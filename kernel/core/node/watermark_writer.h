// Keeps the watermarks (watermark.h) current while the node runs. Half a tombstone grace period after its last write,
// an idle node renews the watermark one more time. If a node has purged a tombstone, its watermark is therefore at
// least half a grace period newer than the tombstone, which lets a node with an outdated disk detect the risk.
#pragma once

#include <functional>

#include "ashlar/host.h"
#include "node/watermark.h"
#include "port/works.h"
#include "request/versions/dot_counters.h"

namespace ashlar::node {

class WatermarkWriter {
public:
    /// The shortest time between two watermarks. An engine that loses only the writes of this last interval in a crash
    /// is not detected. That is safe: the node then takes a new vector clock ID, and anti-entropy restores the writes.
    static constexpr Duration interval = seconds(5);
    /// The shortest delay before an idle node renews its watermark, however short the tombstone grace period is.
    static constexpr Duration idle_interval_min = seconds(60);

    /// `files` is nullptr if the engine keeps nothing across restarts.
    WatermarkWriter(const WatermarkFiles* files, const ledger::Changes& changes, const StorageEngine& engine,
                    const request::DotCounters& dots, const UnconfirmedStart& start, port::Works& works, Log& log)
        : files_(files), changes_(changes), engine_(engine), dots_(dots), start_(start), works_(works), log_(log) {}

    void pump(const port::Turn& turn, Duration tombstone_grace);
    /// See WatermarkFiles::mark_outdated(). Nothing may be written afterwards.
    void mark_outdated(const port::Turn& turn);
    /// Writes the final watermarks, and calls `then` with true if that has succeeded. Call this after the last sync,
    /// and before the shutdown is recorded as clean.
    void finish(const port::Turn& turn, std::function<void(const port::Turn&, bool)> then);

private:
    Watermark current(bool is_final, WallTime now) const;

    const WatermarkFiles* files_;
    const ledger::Changes& changes_;
    const StorageEngine& engine_;
    const request::DotCounters& dots_;
    const UnconfirmedStart& start_;
    port::Works& works_;
    Log& log_;
    Sequence written_ = engine_.synced();
    std::uint64_t written_lease_ = changes_.state().counter_lease;
    std::size_t unheard_ = start_.unheard.size();
    Instant not_before_{0};
    Instant lease_at_ = port::never;  ///< When to record newly reserved version counters, even without a write.
    Instant idle_renewal_at_{-1};     ///< When an idle node rewrites its watermark. Negative before the first turn.
};

}  // namespace ashlar::node
