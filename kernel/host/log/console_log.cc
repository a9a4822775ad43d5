#include "host/log/console_log.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <mutex>

#include "host/log/audit_file.h"
#include "host/log/console_line.h"
#include "host/log/journal.h"
#include "host/log/log_writer.h"
#include "host/os/clocks.h"
#include "host/os/crash_signals.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// Formats the line that reports dropped lines. Called on the log thread.
std::string lost_note(std::uint64_t lost, bool in_journal) {
    const std::string text =
        kit::text(lost, " log lines were dropped here because the log reader was too slow or its disk was full");
    return in_journal ? journal_line(LogLevel::warn, text, {}) : console_line(wall_now(), LogLevel::warn, text);
}

std::unique_ptr<LogWriter> writer_to(bool in_journal, std::shared_ptr<Meter> meter) {
    auto note = [in_journal](std::uint64_t lost) { return lost_note(lost, in_journal); };
    return in_journal ? std::make_unique<LogWriter>(journal_outlet(), std::move(meter), note)
                      : std::make_unique<LogWriter>(STDERR_FILENO, std::move(meter), note);
}

/// The state of the crash handler. Its instance is global, because a signal handler has no other way to reach it.
struct LastLines {
    std::atomic<const LogWriter*> writer{nullptr};
    CrashActions before{};
};
LastLines last_lines;

/// Writes the queued log lines, then lets the crash continue.
void crash(int number, siginfo_t* info, void*) {
    if (const LogWriter* writer = last_lines.writer.exchange(nullptr)) (void)writer->drain(seconds(1));
    continue_crash(number, *info, last_lines.before);
}

void attend_crashes(const LogWriter& writer) {
    last_lines.writer = &writer;
    handle_crashes(crash, last_lines.before);
}

void leave_crashes() {
    last_lines.writer = nullptr;
    restore_crash_actions(last_lines.before);
}

}  // namespace

struct ConsoleLog::Sink {
    explicit Sink(std::shared_ptr<Meter> given) : meter(std::move(given)), writer(writer_to(in_journal, meter)) {}

    const std::shared_ptr<Meter> meter;
    const bool in_journal = leads_to_journal(STDERR_FILENO);
    std::atomic<LogLevel> least{LogLevel::info};
    std::mutex lock;  ///< Protects the members below.
    std::string always;
    std::unique_ptr<LogWriter> writer;
    std::unique_ptr<AuditFile> audit;
};

ConsoleLog::ConsoleLog(LogLevel least, std::shared_ptr<Meter> meter) : sink_(std::make_unique<Sink>(std::move(meter))) {
    set_least(least);
    attend_crashes(*sink_->writer);
}

ConsoleLog::~ConsoleLog() {
    leave_crashes();
}

void ConsoleLog::set_least(LogLevel least) {
    sink_->least = least;
}

void ConsoleLog::always(std::initializer_list<LogField> fields) {
    const std::lock_guard held(sink_->lock);
    sink_->always = journal_fields(fields);
}

void ConsoleLog::audit_to(const std::string& path, const std::string& node) {
    const std::lock_guard held(sink_->lock);
    sink_->audit = std::make_unique<AuditFile>(path, node, sink_->meter, AuditFile::Limits{});
    // This record shows at once whether the file is writable, and lets auditors see when the node was down.
    sink_->audit->write(wall_now(), "start", {}, "the node has started");
}

std::string ConsoleLog::audit_problem() const {
    const std::lock_guard held(sink_->lock);
    return sink_->audit ? sink_->audit->problem() : std::string();
}

void ConsoleLog::check_audit_file() const {
    const std::lock_guard held(sink_->lock);
    if (sink_->audit) sink_->audit->check();
}

void ConsoleLog::last_word(LogLevel level, View line) {
    if (!sink_->in_journal) return write(level, line);
    (void)drain(seconds(1));
    print_lines(level, without_controls(line));
}

bool ConsoleLog::drain(Duration patience) const {
    return sink_->writer->drain(patience);
}

void ConsoleLog::write_fields(LogLevel level, View line, std::initializer_list<LogField> fields) noexcept {
    const auto field = [fields](View name) {
        const auto* found = std::ranges::find(fields, name, &LogField::name);
        return found == fields.end() ? View() : found->value;
    };
    const View audit = field("audit");
    if (level < sink_->least && audit.empty()) return;
    try {
        const std::string text = without_controls(line);
        const std::lock_guard held(sink_->lock);
        sink_->writer->write(sink_->in_journal ? journal_line(level, text, fields, sink_->always)
                                               : console_line(wall_now(), level, text));
        if (sink_->audit && !audit.empty()) sink_->audit->write(wall_now(), audit, field("user"), text);
    } catch (...) {
        // A log line that cannot be written must not stop the node.
    }
}

LogLevel log_level_of(View name) {
    if (name == "debug") return LogLevel::debug;
    if (name == "warn") return LogLevel::warn;
    if (name == "error") return LogLevel::error;
    return LogLevel::info;
}

}  // namespace ashlar::host
