// Sends watchdog keepalives and the node's health to the service manager. It runs on the event loop, so a stuck loop
// sends nothing and systemd restarts the node.
#pragma once

#include <functional>
#include <string>

#include "host/event_loop/timer.h"
#include "server/systemd/service_manager.h"

namespace ashlar::server {

class ServiceReport {
public:
    /// `health` returns the status line.
    ServiceReport(host::Reactor& reactor, ServiceManager& manager, std::function<std::string()> health);
    /// Reports that the node is ready. Call it after startup and after each reload.
    void ready();
    void stopping();

private:
    void tick();

    ServiceManager& manager_;
    std::function<std::string()> health_;
    host::Timer timer_;
    std::string last_status_;
    bool is_ticking_ = false;
    bool is_stopping_ = false;
};

}  // namespace ashlar::server
