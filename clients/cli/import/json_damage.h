// Finds the end of a damaged JSON record, so that the import can continue after it.
//
// Its brackets and quotes cannot be trusted, so the decision rests on the layout of the text. An object is skipped with
// the damaged record only if there is evidence that it is nested in it. An object that may be either nested or a record
// is reported as doubtful, and the reader refuses it. It is thus neither stored nor overlooked.
#pragma once

#include <cstdint>
#include <string_view>

#include "import/lines.h"

namespace ashlar::cli::import {

/// What the reader knows about the surroundings of a record.
struct JsonPlace {
    std::size_t indent = 0;    ///< The column of the first value on the record's line.
    bool shares_line = false;  ///< Another value or the array's opening bracket precedes it on its line.
    bool in_array = false;
    bool met_long_record = false;  ///< An earlier record has spanned several lines.
};

struct JsonExtent {
    std::size_t bytes = 0;
    bool is_complete = false;  ///< If this is false, `bytes` leads up to the first error.
};

/// Scans the value that begins `at` bytes ahead, without consuming it.
JsonExtent peek_json_value(Lines& lines, std::size_t at);
/// Whether the text after the complete value of `bytes` bytes shows that a stray character has ended it too early.
bool ends_too_early(Lines& lines, std::size_t bytes, const JsonPlace& place);

/// The input that may still belong to a damaged record.
struct JsonDoubt {
    std::uint64_t line = 0;         ///< The rest of this line is doubtful.
    std::uint64_t end_offset = 0;   ///< So is everything before this offset.
    std::size_t indent = SIZE_MAX;  ///< So is what is indented further than this, until a record follows.
};

/// Consumes the damaged record at the current position, but not its last line break.
JsonDoubt skip_damaged_json(Lines& lines, const JsonPlace& place);

struct JsonValues {
    std::size_t bytes = 0;
    bool are_enclosed = false;  ///< A closing bracket after them shows that they are nested in something else.
};

/// Follows the comma-separated values at the current position, over any number of lines.
JsonValues following_values(Lines& lines, const JsonPlace& place);

/// Whether the values at the current position are followed on their line by something that shows them to be nested in a
/// record that has lost its beginning. Comma-separated objects outside an array also count if their line is too long to
/// check.
bool begins_within_record(Lines& lines, const JsonPlace& place);

/// Call this after a value. Returns whether a list ends here that is itself a part of something else.
bool ends_nested_list(Lines& lines, const JsonPlace& place);

/// Removes the white space at both ends.
std::string_view json_trimmed(std::string_view text);

}  // namespace ashlar::cli::import
