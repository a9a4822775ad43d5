// The lines of the audit log in files of their own (security.audit_file): one JSON object a line.
//
// A thread appends and syncs them, so no request waits. A full file gets the ending .1, the one before it .2, and the
// oldest goes. What cannot be written is counted, and a line says so once there is room again.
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
        Duration blocked = seconds(5);  ///< a write that takes longer is reported as a problem
    };
    /// `node`: its name, for each line.
    AuditFile(std::string path, std::string node, std::shared_ptr<Meter> meter, Limits limits);

    /// One thread at a time.
    void write(WallTime at, View kind, View user, View text);
    /// Why the last lines were not written, for the status; empty: they were. Any thread.
    std::string problem() const;
    /// Has the thread look whether the file could be written, so that problem() knows before a line is lost.
    void check() const { writer_.check_outlet(); }
    bool drain(Duration patience) const { return writer_.drain(patience); }

private:
    class Outlet;
    /// What the writing thread tells the others.
    struct Condition {
        std::atomic<int> failure{0};  ///< an errno
        std::atomic<std::int64_t> busy_since_us{INT64_MAX};
    };
    const std::string path_;
    const std::string node_;
    const Duration blocked_after_;
    const std::shared_ptr<Condition> condition_ = std::make_shared<Condition>();
    LogWriter writer_;
};

}  // namespace ashlar::host
