// Tells systemd how the node is: at work on its start, ready, reloading, alive, stopping. Each comes with a sentence
// for `systemctl status`.
//
// Does nothing unless a service manager started the process. Messages leave on a thread of their own, since systemd may
// stall, and the node must not wait for it. Any thread.
#pragma once

#include <memory>
#include <string>
#include <thread>

#include "ashlar/types.h"

namespace ashlar::host {

class ServiceManager {
public:
    ServiceManager();
    /// Waits up to a second for messages to leave.
    ~ServiceManager();
    ServiceManager(const ServiceManager&) = delete;
    ServiceManager& operator=(const ServiceManager&) = delete;

    /// A service manager listens.
    bool is_present() const { return shared_ != nullptr; }
    /// The process is ended if alive() is not called for this long; 0: it is not watched.
    Duration watchdog() const { return watchdog_; }

    void status(const std::string& sentence);
    /// The start goes on. Until ready(), more time is asked for while the process works, as when it replays a long log.
    void starting(const std::string& sentence);
    void ready(const std::string& sentence);
    void reloading();
    void stopping(const std::string& sentence);
    void alive();

private:
    /// Shared with the thread, which outlives this object if systemd stalls.
    struct SharedState;
    std::shared_ptr<SharedState> shared_;
    std::thread thread_;
    Duration watchdog_{0};
};

}  // namespace ashlar::host
