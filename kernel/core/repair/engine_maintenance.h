// Runs the slow work of the engine, one slice at a time: flushes, compaction, the purge of tombstones, scrubs.
//
// Only one maintain Work runs at a time, as the engine's contract demands. The next one is requested as soon as one is
// done, or after a pause if there was none. A slice that fails is logged and tried again later: a full disk may have
// room after the next compaction.
//
// While the node has clients, slices are small and throttled (base/background_pace.h). The throttle opens as the
// engine's backlog grows, so that it never causes writes to be rejected. An engine that does not report its backlog is
// not throttled. Loop only.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>

#include "ashlar/host.h"
#include "ashlar/storage_engine.h"
#include "base/background_pace.h"
#include "port/limits.h"
#include "port/works.h"
#include "tables/catalogue.h"

namespace ashlar::repair {

class EngineMaintenance {
public:
    EngineMaintenance(StorageEngine& engine, port::Works& works, const port::Limits& limits, Log& log,
                      tables::Catalogue& catalogue, base::BackgroundPace& pace)
        : engine_(engine), works_(works), limits_(limits), log_(log), catalogue_(catalogue), pace_(pace) {}

    /// Starts what is due. Call at the end of a turn, and when woken.
    void pump(const port::Turn& turn);
    Instant due() const { return working_ || stopped_ ? port::never : std::min(wake_at_, purge_at_); }
    /// Called after each slice with the findings so far; true: continue if something is left.
    using ScrubThen = std::function<bool(const port::Turn&, const Result<void>&, const ScrubWork&)>;
    /// Reads every block, a slice at a time. The returned object counts along. Unsupported: there is nothing to scrub.
    Result<std::shared_ptr<const ScrubWork>> scrub(const port::Turn& turn, ScrubThen then);
    /// Starts nothing more.
    void stop() { stopped_ = true; }

private:
    std::optional<WallTime> confirmed_time(const Now& now);
    void purge_tombstones(const port::Turn& turn);
    void ask(const port::Turn& turn);
    /// Reads the engine's statistics, unless that was done very recently.
    void look_at_backlog(Instant now);
    /// The node's pressure, reduced by the engine's backlog.
    std::uint32_t pressure_milli() const;
    void go_on(const port::Turn& turn, std::shared_ptr<ScrubWork> scrub, ScrubThen then);

    StorageEngine& engine_;
    port::Works& works_;
    const port::Limits& limits_;
    Log& log_;
    tables::Catalogue& catalogue_;
    base::BackgroundPace& pace_;
    base::Throttle throttle_;
    std::uint32_t backlog_percent_ = 0;
    Instant backlog_at_{0};  ///< when the backlog is next read
    bool was_idle_ = true;   ///< the last request for a slice found none
    Instant ask_at_{0};      ///< no new request before
    Instant wake_at_{0};     ///< next request, even if nothing else happens
    Instant purge_at_{0};
    std::deque<Now> readings_;  ///< of the clocks, back to one grace period ago
    bool working_ = false;
    bool stopped_ = false;
};

}  // namespace ashlar::repair
