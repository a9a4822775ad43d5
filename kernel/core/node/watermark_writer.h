// Keeps the watermarks (watermark.h) current while the node runs. A node whose engine syncs nothing writes none.
#pragma once

#include <functional>

#include "ashlar/host.h"
#include "node/watermark.h"
#include "port/works.h"
#include "request/versions/dot_counters.h"

namespace ashlar::node {

class WatermarkWriter {
public:
    /// After a crash, an engine that was set back by less than this goes unnoticed. The node is a new actor then, and
    /// anti-entropy restores the missing writes.
    static constexpr Duration interval = seconds(5);

    /// `files` is nullptr if the engine keeps nothing across restarts.
    WatermarkWriter(const WatermarkFiles* files, const ledger::Changes& changes, const StorageEngine& engine,
                    const request::DotCounters& dots, port::Works& works, Log& log)
        : files_(files), changes_(changes), engine_(engine), dots_(dots), works_(works), log_(log) {}

    void pump(const port::Turn& turn);
    /// Writes the final watermarks. Call it after the last sync, and before the shutdown is recorded as clean. It tells
    /// `then` whether it has succeeded.
    void finish(const port::Turn& turn, std::function<void(const port::Turn&, bool)> then);

private:
    const WatermarkFiles* files_;
    const ledger::Changes& changes_;
    const StorageEngine& engine_;
    const request::DotCounters& dots_;
    port::Works& works_;
    Log& log_;
    Sequence written_ = engine_.synced();
    Instant not_before_{0};
};

}  // namespace ashlar::node
