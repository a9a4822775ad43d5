// Keeps the watermarks (watermark.h) current while the node runs. After its last write, a node renews the watermark
// once more when half of the tombstone grace period has passed, and then writes nothing while it is idle. So the
// watermark of a node that has purged a tombstone is at least that much later than the tombstone.
#pragma once

#include <functional>

#include "ashlar/host.h"
#include "node/watermark.h"
#include "port/works.h"
#include "request/versions/dot_counters.h"

namespace ashlar::node {

class WatermarkWriter {
public:
    /// After a crash, an engine that was rolled back by less than this goes unnoticed. The node is a new actor then,
    /// and anti-entropy restores the missing writes.
    static constexpr Duration interval = seconds(5);
    /// A lower bound for the idle renewal. The grace period of a real node is always longer than this.
    static constexpr Duration idle_interval_min = seconds(60);

    /// `files` is nullptr if the engine keeps nothing across restarts.
    WatermarkWriter(const WatermarkFiles* files, const ledger::Changes& changes, const StorageEngine& engine,
                    const request::DotCounters& dots, const UnconfirmedStart& start, port::Works& works, Log& log)
        : files_(files), changes_(changes), engine_(engine), dots_(dots), start_(start), works_(works), log_(log) {}

    void pump(const port::Turn& turn, Duration tombstone_grace);
    /// See WatermarkFiles::mark_outdated(). Nothing may be written afterwards.
    void mark_outdated(const port::Turn& turn);
    /// Writes the final watermarks. Call it after the last sync, and before the shutdown is recorded as clean. It tells
    /// `then` whether it has succeeded.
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
    Instant lease_at_ = port::never;  ///< From this time on, a new lease is recorded even without a write.
    Instant idle_renewal_at_{-1};     ///< Negative before the first turn, and `never` once the idle renewal is done.
};

}  // namespace ashlar::node
