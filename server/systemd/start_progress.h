// Tracks the current stage of startup, for `/ready` and `systemctl status`. It may be used on any thread.
#pragma once

#include <mutex>
#include <string>

#include "host/metrics/metrics.h"
#include "server/systemd/service_manager.h"

namespace ashlar::server {

class StartProgress {
public:
    /// Both arguments must outlive this object.
    StartProgress(host::Metrics& meter, ServiceManager& service);

    /// Begins a new stage, such as "reading the commit log".
    void enter(std::string stage);
    /// Describes the progress, as in "starting: loading the data: 312 of 900 MB of the commit log replayed".
    std::string sentence() const;

private:
    Meter::Counter& log_bytes_;  ///< The size of the log to replay. read_bytes_ is the part that is done.
    Meter::Counter& read_bytes_;
    ServiceManager& service_;
    mutable std::mutex lock_;
    std::string stage_;
};

}  // namespace ashlar::server
