// The port `listen.http`: the pages of a node, served over HTTP.
//
// It answers from the first moment of a start (starting_pages.h), and on the event loop once the node serves. The
// default port is used only if it is free. Configurations made before it existed must go on working, also several on
// one machine. A port that somebody has set must be free.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "server/console/console.h"
#include "server/http/http_server.h"
#include "server/monitoring/node_pages.h"
#include "server/monitoring/starting_pages.h"

namespace ashlar::host {

class MonitoringPort {
public:
    /// The references must outlive it.
    MonitoringPort(const Setup& setup, Reactor& reactor, Meter& meter, Log& log, PortSecurity& security);

    /// `progress`: what the start is doing; called on another thread. Fails with io if the port was set and cannot be
    /// had.
    Result<void> open(std::function<std::string()> progress);
    /// From now on the event loop serves, as for NodePages.
    Result<void> serve(const NodeInfo& node, PendingCalls& calls, std::function<bool()> stopping);
    /// Call in each turn in which requests are answered, before they are counted.
    void note_traffic(Instant now) {
        if (console_) console_->note_traffic(now);
    }
    /// What clients felt since the last call; nullptr: nobody measures it.
    const wire::ClientTimes* client_times(Instant now) { return console_ ? &console_->client_times(now) : nullptr; }
    /// host:port for browsers; empty if there is none. `clients_at`: how the node is reached where it listens
    /// everywhere.
    std::string reached_at(const std::string& clients_at) const;
    /// Where the console is, with a ticket that lets in. Fails with unavailable if the port is off.
    Result<ConsoleLink> open_console(const port::User& user);
    /// For the ready line: " http HOST:PORT"; empty if there is none.
    std::string told() const;

private:
    Result<void> without(const Error& error);

    const Setup& setup_;
    Meter& meter_;
    Log& log_;
    PortSecurity& security_;
    std::optional<StartingPages> starting_;
    std::optional<NodePages> pages_;
    std::optional<Console> console_;
    HttpServer server_;
    std::string at_;  ///< empty: the port is off
};

}  // namespace ashlar::host
