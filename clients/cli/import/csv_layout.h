// Detects the delimiter and the header line of a CSV file from its first rows. Performs no I/O.
//
// Spreadsheets may put a title or a line such as "sep=;" above the header, and choose the delimiter by locale. If
// several interpretations fit, the detection does not guess, and `flaw` names the option that decides.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "import/csv_row.h"

namespace ashlar::cli::import {

struct CsvLayout {
    char delimiter = ',';
    std::size_t header_at = 0;    ///< The offset of the header.
    bool blanks_between = false;  ///< Each delimiter is followed by a space.
    std::string flaw;             ///< Why the layout is ambiguous. Empty if it is not.
};

/// `sample` is the beginning of the file, or all of it if `whole` is set. The delimiter is detected if it is 0, and the
/// header is searched for unless `at_header` says that the sample begins with it. With `has_short_rows`,
/// rows that are shorter than the first one cast no doubt on it, if the second one begins with a value (see is_value).
CsvLayout csv_layout(std::string_view sample, bool whole, char delimiter, bool at_header = false,
                     bool has_short_rows = false, CsvRow::Escapes escapes = CsvRow::Escapes::none);

/// Whether the text consists of digits and numeric punctuation.
bool is_number(std::string_view text);
/// Whether the text looks like data rather than a column name: a number, a date, a UUID or an email address.
bool is_value(std::string_view text);

/// Returns the delimiter that a line such as "sep=;" declares for spreadsheets, or 0 for any other line.
char declared_delimiter(std::string_view line);

}  // namespace ashlar::cli::import
