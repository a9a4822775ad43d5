// The port `listen.http`, which serves a node's monitoring pages and its console.
//
// It answers from the beginning of startup (see starting_pages.h), and on the event loop once the node serves. If the
// default port is in use, the node runs without HTTP, so that configurations from before this port existed keep
// working, even with several nodes on one machine. A port that was set explicitly must be free.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "server/console/console.h"
#include "server/http/http_server.h"
#include "server/monitoring/node_pages.h"
#include "server/monitoring/starting_pages.h"

namespace ashlar::server {

class MonitoringPort {
public:
    /// The arguments must outlive this object.
    MonitoringPort(const host::Setup& setup, host::Reactor& reactor, Meter& meter, Log& log,
                   host::PortSecurity& security);

    /// Starts to serve the startup pages. `progress` describes the current stage of startup, and is called on another
    /// thread. Fails with io if an explicitly configured port cannot be bound.
    Result<void> open(std::function<std::string()> progress);
    /// Moves the port to the event loop and serves all pages. See NodePages for `node` and `stopping`.
    Result<void> serve(const NodeInfo& node, host::PendingCalls& calls, std::function<bool()> stopping);
    /// Updates the console's charts. Call it in each turn that answered requests, before the metrics count them.
    void note_traffic(Instant now) {
        if (console_) console_->note_traffic(now);
    }
    /// Returns the client latencies since the last call, or nullptr if the port is off and they are not measured.
    const wire::ClientTimes* client_times(Instant now) { return console_ ? &console_->client_times(now) : nullptr; }
    /// Returns the host:port to advertise to browsers, or an empty string if the port is off. A wildcard host is
    /// replaced by the host of `clients_at`.
    std::string reached_at(const std::string& clients_at) const;
    /// Returns the console's address and a new ticket for `user`. Fails with unavailable if the port is off.
    Result<ConsoleLink> open_console(const port::User& user);
    /// Returns " http HOST:PORT" for the ready line, or an empty string if the port is off.
    std::string told() const;

private:
    Result<void> without(const Error& error);

    const host::Setup& setup_;
    Meter& meter_;
    Log& log_;
    host::PortSecurity& security_;
    std::optional<StartingPages> starting_;
    std::optional<NodePages> pages_;
    std::optional<Console> console_;
    HttpServer server_;
    std::string at_;  ///< The bound address. Empty if the port is off.
};

}  // namespace ashlar::server
