#include "import/json_records.h"

#include <algorithm>

#include "import/decode.h"
#include "import/json_form.h"
#include "import/json_scan.h"
#include "output/byte_text.h"

namespace ashlar::cli::import {
namespace {

constexpr std::size_t gap_most = 1024;
constexpr std::size_t names_most = 10, name_bytes_most = 60;
/// cqlsh prints this above the rows of SELECT JSON.
constexpr std::string_view cqlsh_heading = "[json]";

bool is_gap(char c) {
    return c == ' ' || c == '\t' || c == '\r';
}

/// Returns the indentation of a value's last line, or 0 if the value is on one line.
std::size_t closing_indent(std::string_view value) {
    const std::size_t line_at = value.rfind('\n') + 1;
    return line_at == 0 ? 0 : value.substr(line_at).find_first_not_of(" \t");
}

}  // namespace

void JsonRecords::begin_line() {
    place_.indent = 0;
    place_.shares_line = false;
    is_first_on_line_ = true;
}

/// Whether the bracket that comes next encloses records. Files that were concatenated have several such arrays.
bool JsonRecords::opens_array() {
    if (!place_.shares_line && begins_within_record(lines_, place_)) return false;
    const std::string_view line = json_trimmed(lines_.peek_line(0, gap_most));
    is_from_cqlsh_ = is_from_cqlsh_ || line == cqlsh_heading;
    if (!begun_) return true;
    if (awaits_bracket_ && !(is_first_on_line_ && place_.indent == 0)) return false;
    const std::string_view inside = json_trimmed(line.substr(1));
    return inside.empty() || inside.front() == '{' || inside.front() == ']';
}

bool JsonRecords::skip_between() {
    while (!lines_.ahead().empty()) {
        const char c = lines_.ahead().front();
        if (c == utf8_mark.front() && lines_.peek_line(0, utf8_mark.size()) == utf8_mark) {
            lines_.take(utf8_mark.size());
            continue;
        }
        if (c == '[' && opens_array()) {
            begun_ = awaits_bracket_ = place_.in_array = place_.shares_line = true;
            unenclosed_end_ = 0;
        } else if (c == ']' && place_.in_array) {
            awaits_bracket_ = is_among_objects_ = false;
        } else if (c != '\n' && c != ',' && !is_gap(c)) {
            begun_ = true;
            return true;
        }
        if (is_first_on_line_) ++place_.indent;
        if (c == '\n') begin_line();
        lines_.take(1);
    }
    return false;
}

/// After an object, consumes the rest of the line if it is blank.
void JsonRecords::skip_line_end() {
    const std::string_view rest = lines_.peek_line(0, gap_most);
    if (!rest.ends_with('\n') || !json_trimmed(rest).empty()) return;
    lines_.take(rest.size());
    begin_line();
}

Found JsonRecords::record_in(std::string_view text) {
    if (text.size() > lines_.line_bytes_max())
        return refuse("record over " + std::to_string(lines_.line_bytes_max()) + " bytes");
    if (is_from_cqlsh_ && text.find('\\') != std::string_view::npos)
        return refuse("row in which cqlsh has doubled the backslashes: use dsbulk unload -c json instead");
    Found out = record_of(text, key_field_, ttl_field_, more_);
    met_record_ = met_record_ || out.kind == Found::Kind::record;
    met_ttl_ = met_ttl_ || out.has_ttl;
    met_long_ttl_ = met_long_ttl_ || out.has_long_ttl;
    for (const std::string& name : out.unused)
        if (name == "ttl" ? ttl_field_.empty() && more_.expires.empty() : unused_.size() < names_most)
            unused_.insert(name.substr(0, name_bytes_most));
    return out;
}

std::string JsonRecords::remark() const {
    std::string out, others;
    for (const std::string& name : unused_)
        if (name != "ttl") others += (others.empty() ? "" : ", ") + escape(name);
    if (unused_.contains("ttl"))
        out =
            "the member ttl was ignored: use --ttl-field ttl to apply it as the TTL in seconds, or --expires-field ttl "
            "as seconds since 1970";
    if (!ttl_field_.empty() && met_record_ && !met_ttl_)
        out = "no object has the member " + escape(ttl_field_) + ", so --ttl-field had no effect";
    if (!more_.expires.empty() && met_record_ && !met_ttl_)
        out = "no object has the member " + escape(more_.expires) + ", so --expires-field had no effect";
    if (met_long_ttl_)
        out = "some TTLs exceed 30 years: if " + escape(ttl_field_) +
              " is a time in seconds since 1970, use --expires-field";
    if (!others.empty())
        out += (out.empty() ? "" : "; ") + std::string("members other than the key and value were not stored: ") +
               others + " (use --key-field key to store whole objects)";
    return out;
}

/// Whether the input ends in the middle of an object that is well formed so far.
bool JsonRecords::ends_within_object() {
    JsonScan scan;
    for (std::size_t at = 0; scan.state() == JsonScan::State::more && at < lines_.peek_bytes_max();) {
        const std::string_view rest = lines_.ahead(at + 1).substr(at);
        if (rest.empty()) return true;
        at += scan.consume(rest);
    }
    return false;
}

/// `extent` is what was scanned of the value, and is empty for text outside an array that does not begin with a brace.
Found JsonRecords::refuse_damaged(const JsonExtent& extent) {
    const std::uint64_t line = lines_.number();
    follows_damage_ = true;
    unenclosed_end_ = 0;
    Found out = extent.is_complete ? refuse("not valid JSON", "unexpected text after the end of the value")
                : extent.bytes > 0 ? record_in(lines_.ahead().substr(0, extent.bytes))
                                   : record_in(lines_.peek_line(0));
    if (extent.is_complete && place_.shares_line && lines_.ahead().front() == '{' &&
        lines_.peek_line(0, extent.bytes).back() == '}') {
        // What follows on the line may be the rest of this object, or another one that has lost its opening brace.
        lines_.take(extent.bytes);
        return out;
    }
    const JsonDoubt doubt = skip_damaged_json(lines_, place_);
    doubt_ = {std::max(doubt_.line, doubt.line), std::max(doubt_.end_offset, doubt.end_offset),
              std::min(doubt_.indent, doubt.indent)};
    awaits_bracket_ = false;
    if (lines_.number() > line)
        out.refusal.detail +=
            (out.refusal.detail.empty() ? "" : ", ") + ("up to line " + std::to_string(lines_.number()));
    return out;
}

/// Whether the intact value of `bytes` bytes that comes next may be part of a damaged record.
bool JsonRecords::is_doubtful(std::size_t bytes) {
    if (!place_.shares_line && !json_trimmed(lines_.peek_line(bytes, gap_most)).empty() &&
        begins_within_record(lines_, place_))
        doubt_.line = lines_.number();
    if (lines_.number() == doubt_.line || lines_.offset() < doubt_.end_offset || place_.indent > doubt_.indent)
        return true;
    // Only the text after an object can show that it is nested. Looking ahead is worthwhile after a damaged record, if
    // the object ends further to the right than any record so far, and if it spans lines outside an array.
    const std::string_view value = lines_.ahead().substr(0, bytes);
    const bool is_suspect =
        follows_damage_ ||
        (place_.in_array ? closing_indent(value) > closing_indent_.value_or(place_.indent) : value.contains('\n'));
    follows_damage_ = false;
    if (!is_suspect || lines_.offset() < unenclosed_end_) return false;
    const JsonValues values = following_values(lines_, place_);
    if (!values.are_enclosed) {
        unenclosed_end_ = lines_.offset() + values.bytes;
        return false;
    }
    doubt_.end_offset = lines_.offset() + values.bytes;
    follows_damage_ = true;
    return true;
}

Found JsonRecords::read_value() {
    const std::uint64_t line = lines_.number();
    const JsonExtent extent =
        place_.in_array || lines_.ahead().front() == '{' ? peek_json_value(lines_, 0) : JsonExtent{};
    const bool is_whole = extent.is_complete && !ends_too_early(lines_, extent.bytes, place_);
    is_among_objects_ = is_among_objects_ || (awaits_bracket_ && lines_.ahead().front() == '{');
    is_cut_ = is_cut_ || (is_among_objects_ && !extent.is_complete && ends_within_object());
    const bool is_trusted = is_whole && !is_doubtful(extent.bytes);
    Found out = is_trusted ? record_in(lines_.ahead().substr(0, extent.bytes))
                : is_whole ? refuse("object that may be part of an earlier malformed record")
                           : refuse_damaged(extent);
    follows_record_ = is_trusted && (follows_record_ || out.kind == Found::Kind::record);
    place_.shares_line = true;
    is_first_on_line_ = false;
    if (!is_whole) return out;
    if (out.kind == Found::Kind::record) {
        doubt_ = {};
        closing_indent_ = std::max(closing_indent_.value_or(0), closing_indent(lines_.ahead().substr(0, extent.bytes)));
    }
    lines_.take(extent.bytes);
    place_.met_long_record = place_.met_long_record || (out.kind == Found::Kind::record && lines_.number() > line);
    skip_line_end();
    return out;
}

Found JsonRecords::next() {
    Found out;
    if (follows_record_ && nested_list_line_ == 0 && ends_nested_list(lines_, place_))
        nested_list_line_ = lines_.number();
    const bool more = skip_between();
    const std::uint64_t line = lines_.number();
    if (more) {
        out = read_value();
    } else if (awaits_bracket_ || is_cut_ || (is_among_objects_ && lines_.last_sign() != ']')) {
        // The closing bracket may have been skipped with a damaged record, but it is then the last sign of the input.
        lines_.fail("the array has no closing bracket, so the file is probably truncated");
    } else if (nested_list_line_ != 0) {
        lines_.fail(
            "the list that ends on line " + std::to_string(nested_list_line_) +
            " is a part of a damaged record, so objects that were nested in it may have been stored as records");
    }
    if (!lines_.trouble().empty()) out = Found();
    out.line = line;
    out.end_offset = lines_.offset();
    return out;
}

}  // namespace ashlar::cli::import
