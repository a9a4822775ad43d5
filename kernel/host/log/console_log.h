// The log on standard error: time, level, text; in systemd's journal: level, text, fields. Any thread. The only code
// that uses spdlog.
//
// Writing never blocks on the reader of the log (log_writer.h). Lines written before a crash still appear. Control
// characters are replaced by spaces: part of a line may come from peers, which could otherwise forge lines.
#pragma once

#include <initializer_list>
#include <memory>
#include <string>

#include "ashlar/host.h"

namespace ashlar::host {

class ConsoleLog final : public Log {
public:
    /// Drops lines below `least`, but none with the field `audit`. Only one instance per process: its signal handlers
    /// write the last lines at a crash.
    ConsoleLog(LogLevel least, std::shared_ptr<Meter> meter);
    ~ConsoleLog() override;
    void write(LogLevel level, View line) noexcept override { write_fields(level, line, {}); }
    void write_fields(LogLevel level, View line, std::initializer_list<LogField> fields) noexcept override;
    void set_least(LogLevel least);
    /// Fields of every line from now on.
    void always(std::initializer_list<LogField> fields);
    /// Lines with the field `audit` also go to this file from now on (audit_file.h).
    void audit_to(const std::string& path, const std::string& node);
    /// Empty: there is none.
    std::string audit_problem() const;
    /// AuditFile::check(), if there is an audit file.
    void check_audit_file() const;
    /// The last line of a process that ends. In the journal it comes through standard error, of which systemd knows
    /// whose it is: a busy journal no longer finds that out of other lines once the process is gone.
    void last_word(LogLevel level, View line);
    /// Waits until all lines are written; false: time-out.
    bool drain(Duration patience) const;

private:
    struct Sink;
    std::unique_ptr<Sink> sink_;
};

/// "debug", "info", "warn" or "error"; any other name is info.
LogLevel log_level_of(View name);

}  // namespace ashlar::host
