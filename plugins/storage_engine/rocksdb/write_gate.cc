#include "write_gate.h"

#include <algorithm>

#include "kit/text.h"

namespace ashlar::rocks {

Result<void> WriteGate::check() const {
    if (stopped_) return *stopped_;
    if (blocked_) return *blocked_;
    if (!is_full()) return {};
    return fail(Code::no_space, kit::text("the disk is full: ", free_bytes(), " bytes are free, and ", reserve_bytes_,
                                          " are reserved (disk_reserve_bytes). Free some disk space or drop tables"));
}

void WriteGate::note_written(std::uint64_t bytes) {
    if (free_bytes_) *free_bytes_ -= std::min(*free_bytes_, bytes);
}

Result<void> WriteGate::update(const DiskReport& report) {
    if (!report.outcome && report.outcome.error().code != Code::no_space) return stop(report.outcome.error());
    if (report.free_bytes) free_bytes_ = *report.free_bytes;
    blocked_.reset();
    if (!report.outcome)
        blocked_ = fail(Code::no_space, "earlier writes are waiting for disk space: " + report.outcome.error().detail);
    // Reject writes if the data directory has been moved or removed, because a restart would not find them.
    if (!report.free_bytes && report.free_bytes.error().code == Code::unavailable)
        blocked_ = fail(Code::no_space, "writes are rejected: " + report.free_bytes.error().detail);

    // Require a margin of 1 MiB, so that free space that hovers around the reserve does not flood the node's log.
    const bool has_recovered = !is_full() && free_bytes() > reserve_bytes_ + (1 << 20);
    if (!stopped_ && (has_logged_full_ ? has_recovered : is_full())) {
        has_logged_full_ = is_full();
        if (is_full())
            log_.write(LogLevel::error, check().error().detail);
        else
            log_.write(LogLevel::info, kit::text("the disk has free space again: ", free_bytes(),
                                                 " bytes are free, and writes are accepted"));
    }
    return blocked_ ? Result<void>(*blocked_) : Result<void>();
}

Error WriteGate::stop(const Error& cause) {
    if (stopped_) return *stopped_;
    stopped_ = fail(Code::closed, "writes have stopped for good after a failure; fix the cause and restart the node: " +
                                      cause.detail);
    log_.write(LogLevel::error, stopped_->detail);
    return *stopped_;
}

/// Like `lsm`, the engine warns when less than a tenth of the disk, or 100 GiB, is left above the reserve.
bool WriteGate::is_nearly_full() const {
    const auto tenth = static_cast<std::uint64_t>(std::max<std::int64_t>(disk_bytes_.value.load(), 0)) / 10;
    const std::uint64_t margin = std::max(reserve_bytes_, std::min(tenth, std::uint64_t{100} << 30));
    return free_bytes_ && !is_full() && *free_bytes_ < reserve_bytes_ + margin;
}

}  // namespace ashlar::rocks
