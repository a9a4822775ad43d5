// Detects a hung disk under the data directory by syncing a test file.
//
// A disk that hangs reports no error, and an idle node would never notice it. The probe overwrites one block of an
// unnamed file on each disk and syncs it. It has its own thread, so that it never delays the commit log or keeps the
// process from exiting. Use the class only on the event loop.
#pragma once

#include <string>

#include "host/event_loop/job_thread.h"
#include "host/files/sync_times.h"

namespace ashlar::host {

class DiskProbe {
public:
    /// `commit_log` must outlive the probe.
    DiskProbe(Reactor& reactor, const std::string& data_directory, const SyncTimes& commit_log);
    ~DiskProbe();

    /// Returns whether the disks are known to have worked at `moment` or later. That requires a successful probe that
    /// began no earlier, and no older commit log sync that is still running. Starts a probe if one is needed.
    bool confirms(Instant moment);

private:
    struct Attempt {
        Instant began;
        bool has_succeeded = false;
    };

    const SyncTimes& commit_log_;
    JobThread<Attempt> thread_;
    Instant confirmed_{INT64_MIN};  ///< When the latest successful probe began.
    bool is_running_ = false;
};

}  // namespace ashlar::host
