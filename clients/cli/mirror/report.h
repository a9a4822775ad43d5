// Reports a mirror's state and lag on standard output. It has its own thread, so that the reports continue while the
// mirror waits for a node.
//
// The lag is known to be 0 only at a moment when the source's feed has just returned no changes. A report that is due
// therefore waits briefly for such a moment. If none comes, it shows the age of the recovery point as the lag.
#pragma once

#include <condition_variable>
#include <mutex>
#include <thread>

#include "mirror/ports.h"

namespace ashlar::cli::mirror {

class Report {
public:
    /// Reports every `every_ms`. `wait_ms` is the interval at which an idle mirror polls its source.
    Report(bool json, std::int64_t every_ms, std::int64_t wait_ms);
    /// Prints a last report, unless the mirror never started.
    ~Report();

    /// Sets the status to report. A new phase, and the beginning or end of a problem, are reported at once.
    void update(const Status& status);

private:
    void run();

    const bool json_;
    const std::chrono::milliseconds interval_, patience_;
    std::mutex mutex_;
    std::condition_variable wake_;
    Status status_;
    Time due_;                     ///< The time of the next regular report.
    std::optional<Status> level_;  ///< The first status since `due_` that has a lag of 0.
    bool has_changed_ = false, is_ending_ = false;
    std::thread thread_;
};

}  // namespace ashlar::cli::mirror
