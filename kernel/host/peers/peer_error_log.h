// Counts and logs what goes wrong on a transport between nodes. Each case is counted; the log gets a line for an
// address at first, when the problem changes, and after a minute. So a flood of bad connections does not flood the log.
// Loop only.
#pragma once

#include <string>

#include "ashlar/host.h"
#include "base/repeats.h"
#include "host/peers/peer_counters.h"

namespace ashlar::host {

class PeerErrorLog {
public:
    PeerErrorLog(PortCounters port, Log& log) : counters_(std::move(port)), log_(log) {}

    PeerCounters& counters() { return counters_; }
    void tell(LogLevel level, const std::string& address, PeerProblem problem, View sentence, Instant now);
    /// Logs an event that is no problem, with the same limit on repeated lines per `about`.
    void mention(LogLevel level, const std::string& about, View sentence, Instant now);
    /// The latest refusal because of another cluster, protocol, plugins or certificate, in words; empty: none.
    const std::string& newest_refusal() const { return newest_refusal_; }

private:
    PeerCounters counters_;
    Log& log_;
    base::Repeats said_;
    std::string newest_refusal_;
};

}  // namespace ashlar::host
