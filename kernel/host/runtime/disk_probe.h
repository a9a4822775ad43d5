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

    /// Returns true if a probe that began at or after `moment` has succeeded, and no commit log sync from before
    /// `moment` is still running. If there has been no such probe yet, it starts one and returns false.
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
