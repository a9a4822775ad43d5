// The counters that every listening port has. /metrics shows the port as a label, whereas `ashlar status --counters`
// shows it as a prefix of the counter's name.
#pragma once

#include <string>
#include <utility>

#include "ashlar/host.h"
#include "kit/text.h"

namespace ashlar::host {

/// Every call looks up or creates its counter, so callers should keep the reference.
class PortCounters {
public:
    PortCounters(Meter& meter, std::string port, std::string prefix)
        : meter_(meter), port_(std::move(port)), prefix_(std::move(prefix)) {}
    /// Creates the counters of the client, admin or monitoring port.
    PortCounters(Meter& meter, const std::string& port) : PortCounters(meter, port, "front_" + port) {}

    Meter::Counter& open() const { return counter("open", "ashlar_connections", "Open connections."); }
    Meter::Counter& accepted() const {
        return counter("accepted", "ashlar_connections_accepted_total", "Accepted connections.");
    }
    Meter::Counter& accept_failed() const {
        return counter("accept_failed", "ashlar_connections_accept_failed_total",
                       "Connections that could not be accepted, usually because file descriptors ran out.");
    }
    Meter::Counter& refused(View reason, View formerly = {}) const {
        return counter(kit::text("refused_", reason), "ashlar_connections_refused_total", "Refused connections.",
                       reason, formerly);
    }
    Meter::Counter& closed(View reason, View formerly = {}) const {
        return counter(kit::text("closed_", reason), "ashlar_connections_closed_total", "Closed connections.", reason,
                       formerly);
    }
    Meter::Counter& received(View name) const {
        return counter(name, "ashlar_received_bytes_total", "Bytes received.");
    }
    Meter::Counter& sent(View name) const { return counter(name, "ashlar_sent_bytes_total", "Bytes sent."); }

    /// Registers a counter. `ashlar status` shows it as the prefix plus `name`, and `reason` becomes a metric label.
    Meter::Counter& counter(View name, View metric, View help, View reason = {}, View formerly = {}) const {
        const std::string more = reason.empty() ? "" : kit::text(",reason=\"", reason, "\"");
        return meter_.metric(kit::text(metric, "{port=\"", port_, "\"", more, "}"), help, kit::text(prefix_, "_", name),
                             formerly);
    }
    const std::string& prefix() const { return prefix_; }

private:
    Meter& meter_;
    std::string port_;
    std::string prefix_;
};

}  // namespace ashlar::host
