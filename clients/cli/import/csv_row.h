// Parses one CSV row, line by line. This follows RFC 4180, except that a quote is special only at the start of a field,
// so 5" is read literally.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ashlar::cli::import {

class CsvRow {
public:
    /// With `blanks_between`, spaces after a delimiter are skipped. With `has_escapes`, a backslash makes the next
    /// character an ordinary one.
    explicit CsvRow(char delimiter, bool blanks_between = false, bool has_escapes = false)
        : delimiter_(delimiter), blanks_between_(blanks_between), has_escapes_(has_escapes) {}

    /// Parses the next line, including its line break. Call this again while the row is open().
    void consume_line(std::string_view line);
    /// Whether the input so far ends inside a quoted field.
    bool open() const { return at_ == At::quoted; }
    /// Whether a closing quote was followed by something other than a delimiter.
    bool broken() const { return at_ == At::broken; }
    bool empty() const;
    const std::vector<std::string>& fields() const { return fields_; }

private:
    enum class At { begin, plain, quoted, closed, broken };
    void consume_content(std::string_view text);

    char delimiter_;
    bool blanks_between_;
    bool has_escapes_;
    At at_ = At::begin;
    std::vector<std::string> fields_{1};
};

}  // namespace ashlar::cli::import
