// Reports the node to the service manager from the event loop: signs of life for the watchdog, and its health for
// `systemctl status`. A loop that is stuck reports nothing, and systemd starts the node again. Loop only.
#pragma once

#include <functional>
#include <string>

#include "host/event_loop/timer.h"
#include "server/systemd/service_manager.h"

namespace ashlar::host {

class ServiceReport {
public:
    /// `health` makes the sentence.
    ServiceReport(Reactor& reactor, ServiceManager& manager, std::function<std::string()> health);
    /// The node serves: at first, and again after each reload.
    void ready();
    void stopping();

private:
    void tick();

    ServiceManager& manager_;
    std::function<std::string()> health_;
    Timer timer_;
    std::string told_;
    bool is_ticking_ = false;
    bool is_stopping_ = false;
};

}  // namespace ashlar::host
