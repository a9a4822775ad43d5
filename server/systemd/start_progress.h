// What a start is doing, for `/ready` and `systemctl status`. Any thread.
#pragma once

#include <mutex>
#include <string>

#include "host/metrics/metrics.h"
#include "server/systemd/service_manager.h"

namespace ashlar::host {

class StartProgress {
public:
    /// Both must outlive it.
    StartProgress(Metrics& meter, ServiceManager& service);

    /// The start goes on with this, such as "reading the commit log".
    void enter(std::string stage);
    /// Such as "starting: opening the data: 312 of 900 MB of the log".
    std::string sentence() const;

private:
    Meter::Counter& log_bytes_;  ///< what a storage engine has to read at its start, and has read
    Meter::Counter& read_bytes_;
    ServiceManager& service_;
    mutable std::mutex lock_;
    std::string stage_;
};

}  // namespace ashlar::host
