// Checks once a second for the problems that only this node can observe (wire::Alarm), and puts them into the node's
// gossip, so that the status of every node shows them. Use the class only on the event loop.
#pragma once

#include <array>

#include "ashlar/host.h"
#include "ashlar/storage_engine.h"
#include "host/event_loop/timer.h"
#include "host/runtime/disk_probe.h"
#include "wire/roster_entry.h"

namespace ashlar::host {

class NodeAlarms {
public:
    /// All arguments must outlive this object. `self` is the entry that the node gossips.
    NodeAlarms(Reactor& reactor, DiskProbe& disk, const StorageEngine& engine, Meter& meter, Log& log,
               wire::RosterEntry& self);

private:
    void check();
    bool disk_hangs();
    bool refuses_clients();
    bool delays_writes(const EngineHealth& health);

    DiskProbe& disk_;
    const StorageEngine& engine_;
    Log& log_;
    wire::RosterEntry& self_;
    Meter::Counter& hung_;
    const std::array<const Meter::Counter*, 3> refusals_;
    Timer timer_;
    // Time is measured by counting the checks, so that a pause of the whole process is not mistaken for a hung disk.
    Instant probed_at_;  ///< When the latest disk probe was requested.
    int checks_since_probe_ = 0;
    std::int64_t refusals_seen_ = 0;
    int checks_until_refusal_expires_ = 0;
    int checks_until_slowdown_expires_ = 0;
};

}  // namespace ashlar::host
