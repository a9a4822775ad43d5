#include "import/csv_splitter.h"

#include <algorithm>
#include <bitset>
#include <cctype>

#include "import/csv_layout.h"

namespace ashlar::cli::import {
namespace {

using Escapes = CsvRow::Escapes;

/// How far the search for the end of a broken row goes, and how many ordinary rows in succession end it earlier.
constexpr std::size_t broken_row_bytes_max = 64 * 1024, ordinary_rows_enough = 3;

/// A short row is taken to be damaged if there is no other within this many rows.
constexpr std::size_t lone_row_distance = 100;

/// How many split rows in succession are passed over in the search for a whole one.
constexpr std::size_t split_rows_max = 5;

constexpr const char* escape_advice =
    "use --escape backslash if a backslash escapes a quote in this file, or --escape none if it does not";

/// Returns the characters of a text other than letters, with one entry for all digits.
std::bitset<128> signs_of(std::string_view text) {
    std::bitset<128> out;
    for (const unsigned char c : text)
        if (c < out.size() && std::isalpha(c) == 0) out.set(std::isdigit(c) != 0 ? '0' : c);
    return out;
}

/// Whether the first fields of two rows look like values of one column, such as two IDs, dates or e-mail addresses.
/// Mere words do not, because the rest of a text looks the same.
bool begin_alike(const CsvRow& one, const CsvRow& other) {
    const auto signs = signs_of(one.fields().front());
    return signs == signs_of(other.fields().front()) && (signs & ~signs_of(" ")).any();
}

}  // namespace

CsvSplitter::Span CsvSplitter::parse(std::size_t at, Escapes escapes) {
    Span out{CsvRow(delimiter_, blanks_between_, escapes)};
    do {
        const std::string_view line = lines_.peek_line(at + out.bytes);
        if (out.bytes == 0) {
            out.first_line_bytes = line.size();
            out.declares_delimiter = declared_delimiter(line) == delimiter_;
        }
        out.bytes += line.size();
        if (line.empty() || out.bytes > lines_.peek_bytes_max()) break;
        out.has_backslash = out.has_backslash || line.find('\\') != std::string_view::npos;
        out.row.consume_line(lines_.original(at + out.bytes - line.size(), line.size()));
    } while (out.row.open());
    return out;
}

/// Some programs escape every field. Others, such as dsbulk, escape only quoted fields, and write C:\temp\ as it is.
/// Most rows make sense in only one of these ways, and such a row settles the matter for those that fit both.
CsvSplitter::Span CsvSplitter::parse_with_escapes(std::size_t at) {
    Span everywhere = parse(at, Escapes::everywhere);
    if (!everywhere.has_backslash) return everywhere;
    Span in_quotes = parse(at, Escapes::in_quotes);
    const bool everywhere_fits = fits(everywhere.row) && !everywhere.row.has_unquoted_backslash();
    const bool in_quotes_fits = fits(in_quotes.row) && !in_quotes.row.has_unquoted_quote();
    if (in_quotes_fits && !everywhere_fits) escapes_only_in_quotes_ = true;
    return std::move(escapes_only_in_quotes_ && (!in_quotes.row.has_unquoted_quote() || !everywhere_fits) ? in_quotes
                                                                                                          : everywhere);
}

/// Unless the user has decided, a backslash is an ordinary character. But once a row has shown that the file may have
/// escapes, a row whose contents depend on that is refused.
CsvSplitter::Span CsvSplitter::interpret(std::size_t at) {
    if (has_escapes_.value_or(false)) return parse_with_escapes(at);
    Span plain = parse(at, Escapes::none);
    const bool is_valid = plain.row.is_complete() && !is_too_wide(plain.row);
    if (has_escapes_.has_value() || !plain.has_backslash || (is_valid && escaped_rows_ == 0)) return plain;
    Span escaped = parse_with_escapes(at);
    if (!fits(escaped.row) || escaped.row.has_unquoted_quote() || escaped.row.fields() == plain.row.fields())
        return plain;
    if (!is_valid) ++escaped_rows_;
    escaped.refusal = {std::string("row that seems to have escapes: ") + escape_advice, ""};
    return escaped;
}

Escapes CsvSplitter::assumed_escapes(std::optional<bool> has_escapes) {
    return has_escapes.value_or(false) ? Escapes::in_quotes : Escapes::none;
}

CsvRow CsvSplitter::parse_line(std::string_view line) const {
    CsvRow row(delimiter_, blanks_between_, assumed_escapes());
    row.consume_line(line);
    return row;
}

bool CsvSplitter::is_too_wide(const CsvRow& row) const {
    return columns_ > 0 && row.filled_fields() > columns_;
}

/// Spreadsheets save empty rows, and a line "sep=;" that recurs if their files are concatenated.
bool CsvSplitter::is_blank(const Span& span) const {
    const std::vector<std::string>& fields = span.row.fields();
    return span.declares_delimiter || span.row.filled_fields() == 0 ||
           (columns_ > 1 && fields.size() == 1 && fields[0].find_first_not_of(" \t") == std::string::npos);
}

/// Whether a line has this many fields and no quotes. This test saves parsing most rows twice.
bool CsvSplitter::is_plain_row(std::string_view line, std::size_t fields) const {
    return static_cast<std::size_t>(std::ranges::count(line, delimiter_)) + 1 == fields && !line.contains('"');
}

/// A row of one field does not count, because it is more likely a remark below the table.
bool CsvSplitter::is_short(const CsvRow& row) const {
    return row.is_complete() && row.fields().size() > 1 && row.fields().size() < columns_;
}

/// A line break in an unquoted field splits a row into short ones. Returns the size of the lines from `at` on that
/// supply exactly the fields that `beginning` lacks. It is 0 if there are none or if another short row follows them.
std::size_t CsvSplitter::rest_of_split_row(const CsvRow& beginning, std::size_t at) {
    std::size_t fields = beginning.fields().size(), bytes = 0;
    while (fields < columns_ && bytes < broken_row_bytes_max) {
        const Span part = parse(at + bytes, assumed_escapes());
        if (part.bytes == 0 || !part.row.is_complete()) return 0;
        fields += part.row.fields().size() - 1;
        bytes += part.bytes;
    }
    return fields == columns_ && !is_short(parse(at + bytes, assumed_escapes()).row) ? bytes : 0;
}

/// Joins `beginning` with the lines from `at` on, if they supply the fields that it lacks and then surplus delimiters.
std::optional<CsvSplitter::Joined> CsvSplitter::join_padded(const CsvRow& beginning, std::size_t at) {
    Joined out{beginning.fields().size(), at};
    if (out.width == 1 || out.width > columns_ || beginning.ends_in_quotes()) return std::nullopt;
    // This test saves parsing most rows twice.
    const std::string_view line = lines_.peek_line(at);
    if (line.contains(delimiter_) && line.find_last_not_of(" \r\n") != line.rfind(delimiter_)) return std::nullopt;
    while (out.width <= columns_) {
        const Span part = parse(out.end, assumed_escapes());
        const std::size_t fields = part.row.fields().size();
        if (part.bytes == 0 || !part.row.is_complete() || out.end > broken_row_bytes_max ||
            out.width + part.row.filled_fields() > columns_ + 1 || (fields > 1 && begin_alike(beginning, part.row)))
            return std::nullopt;
        out = {out.width + fields - 1, out.end + part.bytes};
    }
    return out;
}

/// If the lines of a file end with surplus delimiters, both parts of a split row can have all columns. Returns the size
/// of the following lines that supply exactly what `beginning` lacks, or 0. The next row that is not split itself shows
/// how many delimiters a row has at this place. If the file has no such row nearby, the previous one does.
std::size_t CsvSplitter::rest_of_padded_row(const CsvRow& beginning) {
    const auto own = join_padded(beginning, 0);
    if (!own) return 0;
    std::size_t width = whole_width_;
    for (std::size_t at = own->end, rows = 0; rows < split_rows_max; ++rows) {
        const Span next = parse(at, assumed_escapes());
        if (const auto joined = join_padded(next.row, at + next.bytes)) {
            at = joined->end;
            continue;
        }
        if (fits(next.row) && next.row.fields().front() != first_name_) width = next.row.fields().size();
        break;
    }
    return own->width == width ? own->end : 0;
}

/// Judges the short row that ends `at` bytes ahead. Programs that omit empty last fields do so in many rows, so a
/// single short row among many whole ones is probably damaged. The parts of a split row are no evidence of such a
/// program, unless they begin alike. Returns nothing if the row is accepted, and otherwise the size of the following
/// lines that belong to it.
std::optional<std::size_t> CsvSplitter::rest_if_damaged(const CsvRow& short_row, std::size_t at) {
    if (met_short_row_ && whole_rows_ < lone_row_distance) return std::nullopt;
    const std::size_t own_rest = rest_of_split_row(short_row, at);
    at += own_rest;
    std::size_t following = 0;
    for (; following < lone_row_distance && at < lines_.peek_bytes_max(); ++following) {
        const Span span = parse(at, assumed_escapes());
        if (span.bytes == 0) break;
        at += span.row.is_complete() ? span.bytes : span.first_line_bytes;
        if (!is_short(span.row)) continue;
        // A run of short rows is taken for the style of the file, even if its last rows add up to a whole one.
        const std::size_t rest = following == 0 ? 0 : rest_of_split_row(span.row, at);
        if (rest == 0 || begin_alike(span.row, parse(at, assumed_escapes()).row)) return std::nullopt;
        at += rest;
    }
    return whole_rows_ + following >= lone_row_distance ? std::optional(own_rest) : std::nullopt;
}

/// Returns the next row with any content. Returns nothing if there is none nearby, or if it is a plain row with this
/// many fields, which needs no parsing.
std::optional<CsvRow> CsvSplitter::next_row_unless_plain(std::size_t fields) {
    for (std::size_t at = 0; at < broken_row_bytes_max;) {
        const std::string_view line = lines_.peek_line(at);
        if (line.empty() || is_plain_row(line, fields)) break;
        Span next = has_escapes() ? parse_with_escapes(at) : parse(at, Escapes::none);
        if (!next.row.is_complete() || !is_blank(next)) return std::move(next.row);
        at += next.bytes;
    }
    return std::nullopt;
}

/// Call this after taking `row`. A line break in its unquoted last field would leave a next line that is not a whole
/// row. That line is a row of its own, however, if it has several fields and begins as `row` does.
bool CsvSplitter::may_continue(const CsvRow& row) {
    if (row.ends_in_quotes() || columns_ < 2 || row.fields().size() > columns_) return false;
    const auto next = next_row_unless_plain(columns_);
    return next && !fits(*next) && (next->fields().size() == 1 || !begin_alike(row, *next));
}

/// Whether the next row with any content has more or fewer fields than the header.
bool CsvSplitter::precedes_irregular_row() {
    const auto next = next_row_unless_plain(header_width_);
    return next && (!next->is_complete() || (next->fields().size() != header_width_ && !is_header_(next->fields())));
}

/// Call this after taking `row`. Returns whether a line break in an unquoted field could have produced it.
bool CsvSplitter::is_near_irregular_row(const CsvRow& row) {
    const bool may_be_rest = std::exchange(follows_fragment_, false) && !row.begins_in_quotes();
    // Files that were concatenated may differ in their surplus delimiters.
    if (columns_ == 0 || is_header_(row.fields())) {
        header_width_ = row.fields().size();
        return false;
    }
    const bool is_irregular = row.fields().size() != header_width_;
    follows_fragment_ = is_irregular && !row.ends_in_quotes();
    return is_irregular || may_be_rest || (!row.ends_in_quotes() && precedes_irregular_row());
}

/// Call this after taking `row`. It refuses the row if it is probably incomplete, and marks it if it may be.
void CsvSplitter::judge_completeness(const CsvRow& row, Piece& out) {
    // A line break in an unquoted first field leaves a line of one field, and a rest that has all columns.
    const bool may_be_rest = follows_fragment_ && fits(row) && !row.begins_in_quotes();
    const std::size_t padded_rest = rest_of_padded_row(row);
    out.may_be_cut = may_be_rest || padded_rest > 0 || lines_.offset() <= listed_end_;
    if (columns_ == 0) first_name_ = row.fields().front();
    if (row.fields().front() == first_name_)
        whole_width_ = 0;  // A header may have surplus delimiters that its rows lack.
    else if (fits(row) && !out.may_be_cut)
        whole_width_ = row.fields().size();
    if (accepts_short_rows_) {
        follows_fragment_ = false;
        listed_end_ = std::max(listed_end_, lines_.offset() + padded_rest);
        out.omits_empty_fields = row.fields().size() < columns_;
        met_short_row_ = met_short_row_ || out.omits_empty_fields;
        return;
    }
    follows_fragment_ = columns_ > 1 && row.fields().size() == 1 && !row.ends_in_quotes();
    out.may_be_cut = out.may_be_cut || may_continue(row);
    const auto rest = padded_rest > 0 ? padded_rest : is_short(row) ? rest_if_damaged(row, 0) : std::nullopt;
    if (rest) {
        doubtful_end_ = lines_.offset() + *rest;
        out.refusal = {
            "row with fewer fields than all rows around it",
            "put a field that has a line break in quotes, or use --allow-short-rows if the last fields are empty"};
    } else if (is_short(row)) {
        out.omits_empty_fields = met_short_row_ = true;
        whole_rows_ = 0;
    } else {
        ++whole_rows_;
    }
}

bool CsvSplitter::fits(const CsvRow& row) const {
    return row.is_complete() && row.fields().size() >= columns_ && !is_too_wide(row);
}

/// Two stray quotes can join the rows between them into one, which then usually has the wrong number of fields or a
/// leftover quote.
bool CsvSplitter::may_have_swallowed_rows(const Span& span) {
    if (columns_ == 0 || span.bytes == span.first_line_bytes || (fits(span.row) && !span.row.has_unquoted_quote()))
        return false;
    if (is_too_wide(span.row) || (span.row.fields().size() == 1 && columns_ > 1)) return true;
    for (std::size_t at = span.first_line_bytes; at < span.bytes;) {
        const std::string_view line = lines_.peek_line(at);
        if (fits(parse_line(line))) return true;
        at += line.size();
    }
    return false;
}

/// Whether the row has several lines, each of which would be a whole row if quotes meant nothing.
bool CsvSplitter::has_lines_like_rows(const Span& span) {
    if (columns_ < 2 || span.bytes == span.first_line_bytes) return false;
    for (std::size_t at = 0; at < span.bytes;) {
        const std::string_view line = lines_.peek_line(at);
        if (std::cmp_not_equal(std::ranges::count(line, delimiter_) + 1, span.row.fields().size())) return false;
        at += line.size();
    }
    return true;
}

/// Call this after the first line of a broken row. Returns the size of the following lines that may belong to that row:
/// those up to a closing quote that has no opening one, and then those that do not look like the other rows.
std::size_t CsvSplitter::rest_of_broken_row() {
    std::size_t end = 0;
    for (std::size_t at = 0, ordinary = 0; at < broken_row_bytes_max && ordinary < ordinary_rows_enough;) {
        const std::string_view line = lines_.peek_line(at, broken_row_bytes_max);
        if (line.empty()) break;
        const CsvRow row = parse_line(line);
        const auto ends_with_quote = [](const std::string& field) { return field.ends_with('"'); };
        const bool closes =
            (row.has_unquoted_quote() && std::ranges::any_of(row.fields(), ends_with_quote)) ||
            (!row.is_complete() && line.starts_with('"') && parse_line(line.substr(1)).fields().front().empty());
        if (!closes && !row.has_unquoted_quote() && line.find('"') != std::string_view::npos) break;
        const bool is_ordinary = !closes && (fits(row) || (met_short_row_ && row.fields().size() > 1));
        if (closes || (!is_ordinary && at == end)) end = at + line.size();
        ordinary = is_ordinary ? ordinary + 1 : 0;
        at += line.size();
    }
    return end;
}

std::optional<std::string> CsvSplitter::expect_columns(std::size_t count, std::size_t sample_bytes) {
    columns_ = count;
    std::size_t rows = 0;
    for (std::size_t at = 0; at < sample_bytes && lines_.ahead(at + 1).size() > at; ++rows) {
        const Span span = interpret(at);
        at += span.row.is_complete() ? span.bytes : span.first_line_bytes;
    }
    // A few such rows may just be damaged, and are refused one by one.
    if (escaped_rows_ * 10 <= rows) return std::nullopt;
    return std::string("quotes seem to be escaped with backslashes: ") + escape_advice;
}

/// Returns nothing for a row without content.
std::optional<CsvSplitter::Piece> CsvSplitter::take_row() {
    Piece out{lines_.number()};
    Line line;
    if (lines_.offset() < doubtful_end_) {
        follows_fragment_ = false;
        if (!lines_.next(line) || line.content().empty()) return std::nullopt;
        out.refusal = {"line that may be part of an earlier damaged row", ""};
        return out;
    }
    Span span = interpret(0);
    const auto too_long = [this] {
        return Refusal{"row over " + std::to_string(lines_.line_bytes_max()) + " bytes", ""};
    };
    // A lone field is refused anyway. If it contains a quote, the delimiter before a quoted field may be missing.
    const bool hides_quote = columns_ > 1 && span.row.fields().size() == 1 && span.row.has_unquoted_quote();
    const bool is_whole = span.row.is_complete() && span.bytes <= lines_.peek_bytes_max() && !hides_quote;
    if (!is_whole || may_have_swallowed_rows(span)) {
        lines_.next(line);
        follows_fragment_ = hides_quote;
        doubtful_end_ = lines_.offset() + (is_whole ? span.bytes - span.first_line_bytes : rest_of_broken_row());
        const char* detail = span.row.broken() ? "text after a closing quote" : "unterminated quoted field";
        out.refusal = line.too_long ? too_long() : Refusal{"row with broken quotes", detail};
        return out;
    }
    out.may_be_several = has_lines_like_rows(span);
    lines_.take(span.bytes);
    out.refusal = span.bytes > lines_.line_bytes_max() ? too_long() : span.refusal;
    if (columns_ == 0 && span.row.has_unquoted_return())
        out.refusal = {"it contains a carriage return, so the file seems to have mixed line ends", ""};
    if (out.refusal) return out;
    if (is_blank(span)) return std::nullopt;
    if (is_header_)
        out.may_be_cut = is_near_irregular_row(span.row);
    else
        judge_completeness(span.row, out);
    if (!out.refusal) out.fields = std::move(span.row).fields();
    return out;
}

std::optional<CsvSplitter::Piece> CsvSplitter::next() {
    while (!lines_.ahead().empty())
        if (auto piece = take_row()) return piece;
    return std::nullopt;
}

}  // namespace ashlar::cli::import
