// Reads JSON objects: one per line, spread over several lines, or in one array. An object is either {"key": ...,
// "value": ...}, as `ashlar export` writes it, or with --key-field any object, whose text becomes the value.
//
// A malformed object is refused, and json_damage.h decides where reading continues.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "import/json_damage.h"
#include "import/lines.h"
#include "import/more_fields.h"
#include "import/record.h"

namespace ashlar::cli::import {

class JsonRecords : public Reader {
public:
    /// An empty `key_field` selects the export format.
    JsonRecords(Lines& lines, std::string key_field, std::string ttl_field = {}, MoreFields more = {})
        : lines_(lines), key_field_(std::move(key_field)), ttl_field_(std::move(ttl_field)), more_(std::move(more)) {}
    Found next() override;
    std::string remark() const override;

private:
    /// Skips white space, commas and the enclosing array's brackets. Returns false at the end of the input.
    bool skip_between();
    bool opens_array();
    /// Reads one JSON value, and returns its record or the reason for refusing it.
    Found read_value();
    bool ends_within_object();
    bool is_doubtful(std::size_t bytes);
    Found refuse_damaged(const JsonExtent& extent);
    Found record_in(std::string_view text);
    void skip_line_end();
    void begin_line();

    Lines& lines_;
    std::string key_field_, ttl_field_;
    MoreFields more_;
    std::set<std::string> unused_;  ///< The names of ignored members, possibly truncated.
    JsonPlace place_;
    JsonDoubt doubt_;
    /// The values before this offset are known not to be nested. It is reset when the reader enters an array or a
    /// damaged record, because their contents were not examined.
    std::uint64_t unenclosed_end_ = 0;
    std::optional<std::size_t> closing_indent_;  ///< The deepest indentation of any record's last line.
    bool follows_damage_ = false;                ///< Since the last damaged record, every value has been doubtful.
    bool follows_record_ = false;                ///< A record has been read since the last damaged or doubtful value.
    /// The first line on which such records turned out to be nested, when it was too late to refuse them.
    std::uint64_t nested_list_line_ = 0;
    bool is_first_on_line_ = true;
    bool begun_ = false;
    bool awaits_bracket_ = false;    ///< An array is open, and no damaged record can have hidden its end.
    bool is_among_objects_ = false;  ///< An array of objects has begun, and its end has not been seen.
    bool is_cut_ = false;            ///< The input ends within one of those objects.
    bool is_from_cqlsh_ = false;
    bool met_record_ = false, met_ttl_ = false, met_long_ttl_ = false;
};

}  // namespace ashlar::cli::import
