// Counts and logs the errors of a transport between nodes. Every error is counted, but an address is logged only at its
// first error, when the error changes, and then once a minute, so that a flood of bad connections does not flood the
// log. Use the class only on the event loop.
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
    /// Logs an event that is not an error. Events with the same `about` are rate-limited like errors of one address.
    void mention(LogLevel level, const std::string& about, View sentence, Instant now);
    /// Describes the latest rejection of a node because of a different cluster, protocol or set of plugins, or because
    /// of an invalid certificate. The text is empty if there was no such rejection.
    const std::string& newest_refusal() const { return newest_refusal_; }

private:
    PeerCounters counters_;
    Log& log_;
    base::Repeats said_;
    std::string newest_refusal_;
};

}  // namespace ashlar::host
