// Formats log lines for systemd's journal, with a priority and fields by which journalctl can filter them.
#pragma once

#include <initializer_list>
#include <memory>
#include <string>

#include "ashlar/host.h"
#include "host/log/log_writer.h"

namespace ashlar::host {

/// Whether `descriptor` is connected to the journal, according to the variable JOURNAL_STREAM.
bool leads_to_journal(int descriptor);

/// Returns `text` with each control character replaced by a space.
std::string without_controls(View text);

/// Formats a line for journal_outlet(). `text` must not contain control characters. `always` holds additional fields,
/// formatted by journal_fields().
std::string journal_line(LogLevel level, View text, std::initializer_list<LogField> fields, View always = {});
std::string journal_fields(std::initializer_list<LogField> fields);
std::unique_ptr<LogOutlet> journal_outlet();

/// Prints lines directly to standard error, for use before the log exists. If standard error is connected to the
/// journal, each line is prefixed with its priority.
void print_lines(LogLevel level, View lines);

}  // namespace ashlar::host
