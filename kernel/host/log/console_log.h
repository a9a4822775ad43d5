// The node's log. On standard error a line has a time, a level and a text; in systemd's journal it has a level, a text
// and fields. The class may be used on any thread.
//
// Writing never blocks on the log's reader (see log_writer.h), and queued lines are flushed at a crash. Control
// characters are replaced by spaces, because parts of a line may come from peers, which could otherwise forge lines.
#pragma once

#include <initializer_list>
#include <memory>
#include <string>

#include "ashlar/host.h"

namespace ashlar::host {

class ConsoleLog final : public Log {
public:
    /// Drops lines below the level `least`, except those with the field `audit`. A process may have only one instance,
    /// because it installs the signal handlers that flush the log at a crash.
    ConsoleLog(LogLevel least, std::shared_ptr<Meter> meter);
    ~ConsoleLog() override;
    void write(LogLevel level, View line) noexcept override { write_fields(level, line, {}); }
    void write_fields(LogLevel level, View line, std::initializer_list<LogField> fields) noexcept override;
    void set_least(LogLevel least);
    /// Sets fields that are added to every later line.
    void always(std::initializer_list<LogField> fields);
    /// Copies all later lines with the field `audit` to the file at `path` (see audit_file.h).
    void audit_to(const std::string& path, const std::string& node);
    /// Returns why the audit file cannot be written, or an empty string if it can or there is none.
    std::string audit_problem() const;
    /// Starts a check that the audit file, if there is one, is writable. audit_problem() reports the result.
    void check_audit_file() const;
    /// Writes the last line before the process exits. Under systemd, the line goes to standard error instead of
    /// directly to the journal, because a busy journal cannot attribute a direct message to the service once the
    /// process that sent it has exited.
    void last_word(LogLevel level, View line);
    /// Waits until all lines have been written. Returns false on a timeout.
    bool drain(Duration patience) const;

private:
    struct Sink;
    std::unique_ptr<Sink> sink_;
};

/// Parses "debug", "info", "warn" or "error". Any other name means info.
LogLevel log_level_of(View name);

}  // namespace ashlar::host
