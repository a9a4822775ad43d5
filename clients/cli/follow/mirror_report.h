// Reports a mirror's state and lag on standard output. It has its own thread, so that the reports continue while the
// mirror waits for a node.
#pragma once

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

#include "connection/library.h"

namespace ashlar::cli::follow {

struct MirrorStatus {
    using Time = client::Clock::time_point;
    enum class Phase : std::uint8_t { starting, waiting, snapshot, removing, following };

    Phase phase = Phase::starting;
    std::string holder;   ///< while waiting: the process that has the lock
    std::string problem;  ///< why the current step is being retried, or empty
    /// The target has all writes that the source had stored at this time. Unset until the first snapshot has ended.
    std::optional<Time> synced;
    Time caught_up_until;  ///< until then the mirror merely waits for changes, so its lag is zero
    std::int32_t snapshot_milli = 0, unreachable = 0;
    std::int64_t written = 0, removed = 0, unchanged = 0;  ///< keys, since the process started
};

class MirrorReport {
public:
    MirrorReport(bool json, std::int64_t every_ms);
    /// Prints a last report, unless the mirror never started.
    ~MirrorReport();

    /// A change of the phase, and the beginning and end of a problem, are reported at once.
    void update(const std::function<void(MirrorStatus&)>& change);
    MirrorStatus status();

private:
    void run(bool json, std::chrono::milliseconds interval);

    std::mutex mutex_;
    std::condition_variable wake_;
    MirrorStatus status_;
    bool is_due_ = false, is_ending_ = false;
    std::thread thread_;
};

}  // namespace ashlar::cli::follow
