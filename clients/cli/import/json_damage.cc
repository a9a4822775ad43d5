#include "import/json_damage.h"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>

#include "import/json_scan.h"

namespace ashlar::cli::import {
namespace {

constexpr std::size_t none = std::string_view::npos;
constexpr std::string_view json_blanks = " \t\r\n";
/// How much of a line is examined after a value, and how far a list of objects is followed to find its end.
constexpr std::size_t glance_bytes = 4096, list_bytes_max = 64 * 1024;

bool is_among(char c, std::string_view choices) {
    return choices.find(c) != none;
}

/// Whether the text begins like a member of an object, with a name and a colon.
bool begins_with_member(std::string_view text) {
    if (!text.starts_with('"')) return false;
    JsonScan name;
    return json_trimmed(text.substr(name.consume(text))).starts_with(':');
}

/// Whether a brace begins an object with members, rather than being the last character of a string. Only in a layout
/// such as "}, {" does a record begin at the end of a line.
bool begins_object(std::string_view text, bool may_end_line) {
    const std::string_view inside = json_trimmed(text.substr(1));
    return inside.empty() ? may_end_line : begins_with_member(inside);
}

bool ends_like_a_record(std::string_view text) {
    return text.ends_with('}') || text.ends_with("},");
}

/// Returns the size of the closing brackets in a line such as "}", "]}," or "}, {", and 0 for other lines.
std::size_t closing_bytes(std::string_view text) {
    const std::size_t bytes = text.substr(0, text.find_first_not_of("}] ")).rfind('}') + 1;
    const std::size_t next = text.find('{');
    return next == none || next <= bytes + std::string_view(", ").size() ? bytes : 0;
}

/// Returns the offset of the first character on the line that is neither white space nor a comma.
std::size_t after_separators(Lines& lines, std::size_t at) {
    const std::string_view text = lines.peek_line(at, glance_bytes);
    return at + std::min(text.find_first_not_of(" \t\r,"), text.size());
}

/// Moves `at` to the next character that is not white space, and returns it. Returns 0 if there is none in sight.
char next_sign(Lines& lines, std::size_t& at) {
    for (; at < lines.peek_bytes_max() && at < lines.ahead(at + 1).size(); ++at)
        if (const char c = lines.ahead(at + 1)[at]; !is_among(c, json_blanks)) return c;
    return 0;
}

/// Follows the objects at the current position. Returns their size if the text after them shows that they are nested in
/// something else, and otherwise 0.
std::size_t nested_bytes(Lines& lines, bool follows_comma) {
    std::size_t at = 0, objects = 0;
    for (; at < list_bytes_max && lines.peek_line(at, 1) == "{"; ++objects) {
        const JsonExtent object = peek_json_value(lines, at);
        if (!object.is_complete) return 0;
        at = after_separators(lines, at + object.bytes);
    }
    std::string_view rest = json_trimmed(lines.peek_line(at, glance_bytes));
    if (rest.starts_with(']')) {
        rest = json_trimmed(rest.substr(1));
    } else if (objects > 1 || follows_comma) {
        return 0;  // The next record may just be damaged too.
    }
    return rest.empty() || is_among(rest.front(), "[{") ? 0 : at;
}

/// What has been skipped of a damaged record's first line.
struct FirstLine {
    char first = 0, last = 0, before_last = 0;  ///< These ignore white space.
    std::size_t open_lists = 0;
    JsonScan scan;  ///< Up to the first error, this shows which brackets are only text.

    void add(char c) {
        scan.consume({&c, 1});
        if (c == ' ' || c == '\t' || c == '\r') return;
        if (first == 0) first = c;
        before_last = std::exchange(last, c);
        if (scan.is_in_string()) return;
        if (c == '[') ++open_lists;
        if (c == ']' && open_lists > 0) --open_lists;
    }
    /// Whether an object that came next might be another record.
    bool may_end(const JsonPlace& place) const {
        if (last == ',') return place.shares_line || open_lists == 0;
        return last == '}' || (first == '{' && !is_among(last, "[:"));
    }
    bool is_continued() const { return is_among(last, "[{:") || (last == ',' && before_last != '}'); }
};

/// Skips to the end of the line, or to an object on it that may be another record. Returns true in the second case.
bool skip_within_line(Lines& lines, const JsonPlace& place, FirstLine& line) {
    while (!lines.ahead().empty() && lines.ahead().front() != '\n') {
        if (lines.ahead().front() == '{' && line.may_end(place) &&
            begins_object(lines.peek_line(0, glance_bytes), place.shares_line && line.last == ',')) {
            const std::size_t nested = nested_bytes(lines, line.last == ',');
            if (nested == 0) return true;
            lines.take(nested);
            line.add('{');
            line.add('}');
            continue;
        }
        const std::string_view rest = lines.ahead();
        std::size_t bytes = 0;
        do {
            line.add(rest[bytes++]);
        } while (bytes < rest.size() && rest[bytes] != '{' && rest[bytes] != '\n');
        lines.take(bytes);
    }
    return false;
}

/// Examines the lines that follow the first line of a damaged record, as far as they may belong to it.
class FurtherLines {
public:
    FurtherLines(const FirstLine& first, const JsonPlace& place)
        : first_(first), place_(place), last_(first.last), open_lists_(first.last == '[' ? 1 : 0) {}

    /// Adds the line that begins `at` bytes ahead. Returns false if no later line can belong to the record.
    bool add(std::string_view line, std::size_t at) {
        const std::string_view text = json_trimmed(line);
        if (text.empty()) return true;
        const std::size_t indent = line.find_first_not_of(json_blanks);
        if ((end_ == 0 && !may_be_second(text, indent)) || !may_follow(text, indent)) return false;
        closed_at_.reset();
        if (const std::size_t closers = is_inner(indent) ? 0 : closing_bytes(text); closers > 0) {
            closed_at_ = indent;
            end_ = at + indent + closers;
            return text.find('{') == none;
        }
        if (text.front() == '{') {
            // Objects that follow each other without a comma are records.
            if (last_ == '}' && !has_layout_) return false;
            // A nested object is indented further than the members, unless it is the value of one.
            if (member_indent_ == none) {
                first_object_ = std::min(first_object_, end_);
            } else if (indent <= member_indent_ && last_ != ':') {
                doubtful_from_ = std::min(doubtful_from_, end_);
            }
        }
        if (may_begin_record(text)) doubtful_from_ = std::min(doubtful_from_, at + indent + text.size() - 1);
        if (text.front() == ']' && open_lists_ > 0) --open_lists_;
        if (text.back() == '[') ++open_lists_;
        last_ = text.back();
        end_ = at + indent + text.size();
        return true;
    }

    /// The size of the text that belongs to the record, and of the text that may.
    std::size_t certain_bytes() const {
        return std::min({possible_bytes(), doubtful_from_, closed_at_ ? none : first_object_});
    }
    std::size_t possible_bytes() const { return closed_at_ || has_layout_ ? end_ : 0; }
    /// Whether the record's members are indented further than its opening brace.
    bool is_indented() const { return has_layout_ && first_.first == '{' && member_indent_ > place_.indent; }

private:
    /// In a file with one record on each line, the indentation means nothing, because the lines may be right-aligned.
    bool may_be_second(std::string_view text, std::size_t indent) {
        if (text.front() == '{' && !is_among(first_.last, "[:")) return false;
        if (begins_with_member(text)) {
            member_indent_ = indent;
            has_layout_ = place_.met_long_record || !ends_like_a_record(text);
        } else {
            has_layout_ = place_.met_long_record && indent > place_.indent;
        }
        return has_layout_ || first_.is_continued();
    }

    /// If members are not indented, only the brackets of a list show that an object is nested.
    bool is_inner(std::size_t indent) const {
        return indent > place_.indent || (member_indent_ <= place_.indent && open_lists_ > 0);
    }

    bool may_begin_record(std::string_view text) const {
        return place_.shares_line && text.ends_with('{') &&
               json_trimmed(text.substr(0, text.size() - 1)).ends_with(',');
    }

    bool may_follow(std::string_view text, std::size_t indent) const {
        if (closed_at_) return indent <= *closed_at_ && (text.front() == '}' || begins_with_member(text));
        if (is_inner(indent) || may_begin_record(text)) return true;
        if (is_among(text.front(), "}]")) return text.find('}') < text.find('{');
        return has_layout_ && !is_among(text.front(), "{[,");
    }

    FirstLine first_;
    JsonPlace place_;
    char last_;
    std::size_t open_lists_;
    std::size_t member_indent_ = none;
    bool has_layout_ = false;  ///< The second line shows that the record spans several lines.
    std::size_t end_ = 0;
    std::optional<std::size_t> closed_at_;  ///< The indentation of the last line, if that has closed the record.
    std::size_t doubtful_from_ = none;
    std::size_t first_object_ =
        none;  ///< Without members to compare with, only a closing line shows that it is nested.
};

}  // namespace

std::string_view json_trimmed(std::string_view text) {
    text.remove_prefix(std::min(text.find_first_not_of(json_blanks), text.size()));
    return text.substr(0, text.find_last_not_of(json_blanks) + 1);
}

JsonExtent peek_json_value(Lines& lines, std::size_t at) {
    JsonScan scan;
    std::size_t bytes = 0;
    while (scan.state() == JsonScan::State::more && bytes <= lines.peek_bytes_max()) {
        const std::string_view rest = lines.ahead(at + bytes + 1).substr(at + bytes);
        if (rest.empty()) break;
        bytes += scan.consume(rest);
    }
    return {bytes, scan.state() == JsonScan::State::done};
}

bool ends_too_early(Lines& lines, std::size_t bytes, const JsonPlace& place) {
    const bool is_object = lines.ahead().front() == '{';
    const bool has_comma = json_trimmed(lines.peek_line(bytes, glance_bytes)).starts_with(',');
    const std::size_t at = after_separators(lines, bytes);
    const std::string_view rest = json_trimmed(lines.peek_line(at, glance_bytes));
    if (!rest.empty()) {
        if (place.in_array && rest.front() == ']') return false;
        if (!is_object) return !has_comma;
        if (rest.front() == '{') return false;
        if (rest.front() == '}' || begins_with_member(rest)) return true;
        return !(place.in_array && has_comma) && rest.find('}') != none;
    }
    // The next line matters only if records span lines, and a slow pipe may not have delivered it yet.
    const std::size_t last_line_at = lines.ahead().substr(0, bytes).rfind('\n') + 1;
    if (last_line_at == 0 && !place.met_long_record) return false;
    const std::size_t last_indent = lines.ahead().substr(last_line_at).find_first_not_of(json_blanks);
    const std::string_view next = lines.peek_line(at + 1, glance_bytes);
    if (json_trimmed(next).starts_with('}')) return true;
    return begins_with_member(json_trimmed(next)) &&
           (last_line_at == 0 || next.find_first_not_of(json_blanks) == last_indent);
}

JsonDoubt skip_damaged_json(Lines& lines, const JsonPlace& place) {
    FirstLine first;
    if (skip_within_line(lines, place, first)) {
        const bool is_record = place.in_array && place.shares_line && first.last == ',' && first.open_lists == 0;
        return {is_record ? 0 : lines.number(), 0};
    }
    FurtherLines further(first, place);
    std::size_t at = 0;
    for (std::string_view line; !(line = lines.peek_line(at)).empty() && further.add(line, at);) {
        at += line.size();
        if (at <= lines.peek_bytes_max()) continue;
        // The end of the record is out of sight.
        return {0, further.possible_bytes() == 0 ? 0 : std::numeric_limits<std::uint64_t>::max()};
    }
    const JsonDoubt doubt{0, lines.offset() + further.possible_bytes(), further.is_indented() ? place.indent : none};
    lines.take(further.certain_bytes());
    return doubt;
}

JsonValues following_values(Lines& lines, const JsonPlace& place) {
    JsonValues out;
    for (std::size_t at = 0; next_sign(lines, at) != 0;) {
        const JsonExtent value = peek_json_value(lines, at);
        if (!value.is_complete) break;
        at += value.bytes;
        const char after = next_sign(lines, at);
        out.bytes = at++;
        // The array of the records ends with a bracket too, but nothing encloses that one.
        out.are_enclosed = after == ']' && (!place.in_array || is_among(next_sign(lines, at), ",}]\""));
        if (after != ',') break;
    }
    return out;
}

bool begins_within_record(Lines& lines, const JsonPlace& place) {
    const std::string_view line = lines.peek_line(0);
    // Outside an array, objects that are separated by commas are suspect, so the end of their line must be in sight.
    const bool needs_end = line.size() > lines.peek_bytes_max() && line.starts_with('{') && !place.in_array;
    std::string_view rest = json_trimmed(line);
    for (char before = ','; !rest.empty(); rest = json_trimmed(rest)) {
        const char sign = rest.front();
        if (sign == '}' || sign == ':' || (sign == ']' && !place.in_array)) return true;
        std::size_t bytes = 1;
        if (!is_among(sign, ",]")) {
            JsonScan value;
            bytes = value.consume(rest);
            if (before != ',' || value.state() == JsonScan::State::broken) return false;
        }
        rest.remove_prefix(bytes);
        before = sign;
    }
    return needs_end;
}

bool ends_nested_list(Lines& lines, const JsonPlace& place) {
    std::size_t at = 0;
    if (next_sign(lines, at) != ']') return false;
    // If each record has its own line, a bracket on the next line belongs to a damaged record there.
    if (!place.in_array) return place.shares_line || place.met_long_record;
    while (is_among(next_sign(lines, at), "],")) ++at;
    return is_among(next_sign(lines, at), "}\"");
}

}  // namespace ashlar::cli::import
