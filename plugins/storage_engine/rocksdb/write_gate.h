// Decides whether the disk allows writes, and logs when that changes. Event loop only.
#pragma once

#include <optional>

#include "ashlar/host.h"

namespace ashlar::rocks {

/// The state of the disk at the end of a Work.
struct DiskReport {
    Result<void> outcome;  ///< The result of writing the commit log and DeferredDisk's postponed changes.
    Result<std::uint64_t> free_bytes = std::uint64_t{0};
};

class WriteGate {
public:
    WriteGate(Host& host, std::uint64_t reserve_bytes)
        : log_(host.log()), disk_bytes_(host.meter().counter("disk_size_bytes")), reserve_bytes_(reserve_bytes) {}

    /// Fails with closed or no_space if writes are rejected.
    Result<void> check() const;
    void note_written(std::uint64_t bytes);
    /// Updates the state from a report, and returns the result that a sync should give its caller.
    Result<void> update(const DiskReport& report);
    /// Rejects all writes until the next start.
    Error stop(const Error& cause);

    const std::optional<Error>& stopped() const { return stopped_; }
    /// Whether earlier changes could not be stored and have to be retried.
    bool is_blocked() const { return blocked_.has_value(); }
    bool is_full() const { return is_blocked() || (free_bytes_ && *free_bytes_ < reserve_bytes_); }
    bool is_nearly_full() const;
    std::uint64_t free_bytes() const { return free_bytes_.value_or(0); }
    std::uint64_t reserve_bytes() const { return reserve_bytes_; }

private:
    Log& log_;
    const Meter::Counter& disk_bytes_;  ///< The size of the file system as the host measures it, or 0 if it is unknown.
    const std::uint64_t reserve_bytes_;
    std::optional<std::uint64_t> free_bytes_;
    std::optional<Error> stopped_, blocked_;
    bool has_logged_full_ = false;
};

}  // namespace ashlar::rocks
