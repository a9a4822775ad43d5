// Parses one CSV row, line by line. This follows RFC 4180, except that a quote is special only at the start of a field,
// so 5" is read literally.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace ashlar::cli::import {

class CsvRow {
public:
    /// The fields in which a backslash escapes a backslash, a quote, an apostrophe or the delimiter. Before any other
    /// character, it is always kept.
    enum class Escapes { none, in_quotes, everywhere };

    /// With `blanks_between`, spaces after a delimiter are skipped.
    explicit CsvRow(char delimiter, bool blanks_between = false, Escapes escapes = Escapes::none)
        : delimiter_(delimiter), blanks_between_(blanks_between), escapes_(escapes) {}

    /// Parses the next line, including its line break. Call this again while the row is open().
    void consume_line(std::string_view line);
    /// Whether the input so far ends inside a quoted field.
    bool open() const { return at_ == At::quoted; }
    /// Whether a closing quote was followed by something other than a delimiter.
    bool broken() const { return at_ == At::broken; }
    bool is_complete() const { return !open() && !broken(); }
    /// Whether the first field begins with a quote, so that it cannot be the rest of the previous line.
    bool begins_in_quotes() const { return begins_in_quotes_; }
    /// Whether the last field ends with a closing quote, so that the next line cannot belong to it.
    bool ends_in_quotes() const { return at_ == At::closed; }
    /// Whether an unquoted field contains this character, and it was no part of an escape.
    bool has_unquoted_quote() const { return has_unquoted_quote_; }
    bool has_unquoted_backslash() const { return has_unquoted_backslash_; }
    bool has_unquoted_return() const { return has_unquoted_return_; }
    /// The number of fields up to the last one that is not empty.
    std::size_t filled_fields() const;
    const std::vector<std::string>& fields() const& { return fields_; }
    std::vector<std::string> fields() && { return std::move(fields_); }

private:
    enum class At { begin, plain, quoted, closed, broken };
    void consume_content(std::string_view text);

    char delimiter_;
    bool blanks_between_;
    Escapes escapes_;
    bool begins_in_quotes_ = false;
    bool has_unquoted_quote_ = false, has_unquoted_backslash_ = false, has_unquoted_return_ = false;
    At at_ = At::begin;
    std::vector<std::string> fields_{1};
};

}  // namespace ashlar::cli::import
