// Writes the audit log to its own file (security.audit_file), with one JSON object per line.
//
// A background thread appends and syncs the lines, so no request waits. A full file is rotated to the suffix .1, older
// files move up by one, and the oldest is deleted. Lines that cannot be written are counted, and a line reports the gap
// once writing works again.
#pragma once

#include <memory>
#include <string>

#include "host/log/log_writer.h"

namespace ashlar::host {

class AuditFile {
public:
    struct Limits {
        std::uint64_t file_bytes = 64 << 20;
        unsigned files = 8;
        Duration blocked = seconds(5);  ///< A write that takes longer is reported as a problem.
    };
    /// `node` is the node's name, which is included in every line.
    AuditFile(std::string path, std::string node, std::shared_ptr<Meter> meter, Limits limits);

    /// Queues a record. Only one thread at a time may call this.
    void write(WallTime at, View kind, View user, View text);
    /// Returns why the last lines could not be written, for `ashlar status`, or an empty string if they were written.
    /// Any thread may call this.
    std::string problem() const;
    /// Asks the writer thread to check that the file is writable, so that problem() reports a fault before a line is
    /// lost.
    void check() const { writer_.check_outlet(); }
    bool drain(Duration patience) const { return writer_.drain(patience); }

private:
    class Outlet;
    /// The state that the writer thread publishes to other threads.
    struct Condition {
        std::atomic<int> failure{0};  ///< The errno of the last write or check, or 0.
        std::atomic<std::int64_t> busy_since_us{INT64_MAX};
    };
    const std::string path_;
    const std::string node_;
    const Duration blocked_after_;
    const std::shared_ptr<Condition> condition_ = std::make_shared<Condition>();
    LogWriter writer_;
};

}  // namespace ashlar::host
