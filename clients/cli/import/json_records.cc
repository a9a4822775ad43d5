#include "import/json_records.h"

#include <algorithm>

#include "import/json_form.h"
#include "import/json_scan.h"
#include "output/byte_text.h"

namespace ashlar::cli::import {
namespace {

constexpr std::size_t gap_most = 1024;
constexpr std::size_t names_most = 10, name_bytes_most = 60;

bool is_gap(char c) {
    return c == ' ' || c == '\t' || c == '\r';
}

/// Returns the length of a line's leading white space.
std::size_t indent_of(std::string_view line) {
    return static_cast<std::size_t>(std::find_if_not(line.begin(), line.end(), is_gap) - line.begin());
}

std::string over(const Lines& lines) {
    return "record over " + std::to_string(lines.line_bytes_max()) + " bytes";
}

}  // namespace

bool JsonRecords::skip_between() {
    for (std::string_view rest = lines_.ahead(); !rest.empty(); rest = lines_.ahead()) {
        const char c = rest.front();
        const bool opens = !begun_ && c == '[';
        const bool between = c == '\n' || c == ',' || is_gap(c) || (in_array_ && c == ']');
        if (!opens && !between) {
            begun_ = true;
            return true;
        }
        begun_ = begun_ || opens;
        in_array_ = in_array_ || opens;
        indent_ = c == '\n' ? 0 : indent_ + 1;
        lines_.take(1);
    }
    return false;
}

/// After an object, consumes the rest of the line if it is blank.
void JsonRecords::skip_line_end() {
    for (std::size_t blanks = 0; blanks < gap_most; ++blanks) {
        const std::string_view rest = lines_.ahead(blanks + 1);
        if (rest.size() <= blanks || (rest[blanks] != '\n' && !is_gap(rest[blanks]))) return;
        if (rest[blanks] != '\n') continue;
        lines_.take(blanks + 1);
        indent_ = 0;
        return;
    }
}

Found JsonRecords::record_in(std::string_view text) {
    Found out = record_of(text, key_field_, ttl_field_, more_);
    met_record_ = met_record_ || out.kind == Found::Kind::record;
    met_ttl_ = met_ttl_ || out.has_ttl;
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
    if (!others.empty())
        out += (out.empty() ? "" : "; ") + std::string("members other than the key and value were not stored: ") +
               others + " (use --key-field key to store whole objects)";
    return out;
}

/// Reads input that does not begin with '{': one element inside an array, and otherwise a whole line.
Found JsonRecords::read_other() {
    if (in_array_) return read_object();
    Line line;
    if (!lines_.next(line)) return {};
    indent_ = 0;
    if (line.too_long) return refuse(over(lines_));
    return record_in(line.content());
}

/// Skips a malformed object, up to the next line that may begin another one. Lines that are indented more deeply belong
/// to the malformed object. Returns whether the skipped rest of its first line contained a further object.
bool JsonRecords::skip_broken(std::string_view text, std::size_t indent) {
    const auto first = text.find('\n');
    bool more = false;
    Line line;
    if (first != std::string_view::npos) {
        lines_.give_back(text.substr(first + 1));
    } else if (lines_.next(line)) {
        more = line.content().find('{') != std::string_view::npos;
    }
    while (lines_.next(line)) {
        const std::string_view content = line.content();
        const std::size_t blanks = indent_of(content);
        if (line.too_long || blanks == content.size() || blanks > indent || content[blanks] == '}') continue;
        lines_.give_back(line.text);
        break;
    }
    indent_ = 0;
    return more;
}

Found JsonRecords::read_object() {
    JsonScan scan;
    std::string text;
    bool too_long = false;
    const std::size_t indent = indent_;
    while (scan.state() == JsonScan::State::more) {
        const std::string_view rest = lines_.ahead();
        if (rest.empty()) break;
        const std::size_t piece = scan.consume(rest);
        too_long = too_long || text.size() + piece > lines_.line_bytes_max();
        if (!too_long) text += rest.substr(0, piece);
        lines_.take(piece);
        indent_ += piece;
    }
    const bool whole = scan.state() == JsonScan::State::done;
    Found out = too_long ? refuse(over(lines_)) : record_in(text);
    if (whole) {
        skip_line_end();
    } else if (skip_broken(too_long ? std::string_view() : std::string_view(text), indent)) {
        out.refusal.reason += "; the rest of the line was skipped";
    }
    return out;
}

Found JsonRecords::next() {
    Found out;
    const bool more = skip_between();
    const std::uint64_t line = lines_.number();
    if (more) out = lines_.ahead().front() == '{' ? read_object() : read_other();
    if (!lines_.trouble().empty()) out = Found();
    out.line = line;
    out.end_offset = lines_.offset();
    return out;
}

}  // namespace ashlar::cli::import
