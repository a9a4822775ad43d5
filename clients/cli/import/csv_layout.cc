#include "import/csv_layout.h"

#include <algorithm>
#include <vector>

#include "import/csv_row.h"
#include "import/decode.h"
#include "output/byte_text.h"

namespace ashlar::cli::import {
namespace {

constexpr std::size_t rows_most = 50;
constexpr std::size_t title_rows_most = 10;
constexpr const char* title_doubt =
    "the header could be the first line or the line after the empty line: choose one with --header-line";
constexpr const char* header_doubt = "cannot tell which line is the header: specify it with --header-line";

struct SampleRow {
    std::size_t at = 0;
    std::size_t width = 0;
    bool apart = false;               ///< An empty row precedes this one.
    std::vector<std::string> fields;  ///< Excludes trailing empty fields.
};

std::string_view line_at(std::string_view text) {
    return text.substr(
        0, std::min(text.size(), text.find('\n') == std::string_view::npos ? text.size() : text.find('\n') + 1));
}

/// Returns the non-empty rows. The last row of a partial sample may be truncated, and is left out.
std::vector<SampleRow> rows_of(std::string_view sample, bool whole, char delimiter, bool blanks_between,
                               CsvRow::Escapes escapes) {
    std::vector<SampleRow> out;
    bool apart = false;
    for (std::size_t at = 0; at < sample.size() && out.size() < rows_most;) {
        CsvRow row(delimiter, blanks_between, escapes);
        std::size_t end = at;
        do {
            const std::string_view line = line_at(sample.substr(end));
            end += line.size();
            row.consume_line(line);
        } while (row.open() && end < sample.size());
        if (end == sample.size() && !whole) break;
        if (row.open() || row.broken()) {
            at += line_at(sample.substr(at)).size();
            continue;
        }
        SampleRow& taken = out.emplace_back(SampleRow{at, row.fields().size(), apart, row.fields()});
        while (!taken.fields.empty() && taken.fields.back().empty()) taken.fields.pop_back();
        apart = taken.fields.empty();
        if (apart) out.pop_back();
        at = end;
    }
    return out;
}

/// Counts the rows after a header.
struct Fit {
    std::size_t rows = 0;
    std::size_t fitting = 0;    ///< These have as many fields as the header.
    std::size_t delimited = 0;  ///< These have several fields.
    std::size_t complete = 0;   ///< These have all the header's fields, and any further ones are empty.
    std::size_t too_wide = 0;
    bool mostly() const { return fitting * 2 > rows || rows == 0; }
    bool wholly() const { return fitting == rows; }
    /// Whether the rows confirm the header, if one allows for empty last fields that were omitted or added.
    bool loosely() const { return complete > 0 && too_wide * 2 < rows; }
};

Fit fit_of(const std::vector<SampleRow>& rows, std::size_t header) {
    Fit out;
    for (std::size_t i = header + 1; i < rows.size(); ++i) {
        ++out.rows;
        out.fitting += rows[i].width == rows[header].width ? 1 : 0;
        out.delimited += rows[i].width > 1 ? 1 : 0;
        const bool is_too_wide = rows[i].fields.size() > rows[header].width;
        out.too_wide += is_too_wide ? 1 : 0;
        out.complete += !is_too_wide && rows[i].width >= rows[header].fields.size() ? 1 : 0;
    }
    return out;
}

bool are_words(const SampleRow& row) {
    return std::none_of(row.fields.begin(), row.fields.end(),
                        [](const std::string& name) { return name.empty() || is_number(name); });
}

/// Whether the first row may be a title and the second row the real header. For that, the second row must contain only
/// words and the third row must contain a number. The first row must also look different from the others: either an
/// empty row follows it, or it alone has spaces after its delimiters.
bool may_be_title(const std::vector<SampleRow>& rows) {
    if (rows.size() < 3 || !are_words(rows[1])) return false;
    auto spaced = [](const SampleRow& row) {
        return row.fields.size() > 1 && std::all_of(row.fields.begin() + 1, row.fields.end(),
                                                    [](const std::string& cell) { return cell.starts_with(' '); });
    };
    if (!rows[1].apart && (!spaced(rows[0]) || spaced(rows[1]) || spaced(rows[2]))) return false;
    for (std::size_t column = 0; column < std::min(rows[1].fields.size(), rows[2].fields.size()); ++column)
        if (is_number(rows[2].fields[column])) return true;
    return false;
}

/// Returns the index of a header row below a title, or 0 if there is no title. Each title row has one cell. The header
/// is the first row with several cells, and all of its cells must be words. A file with a single column can look the
/// same if a value contains the delimiter. The title must therefore also be followed by an empty row, start with a
/// comment mark, or be padded with empty cells.
std::size_t below_title(const std::vector<SampleRow>& rows) {
    std::size_t at = 0;
    while (at < rows.size() && at <= title_rows_most && rows[at].fields.size() == 1) ++at;
    if (at == 0 || at + 1 >= rows.size() || at > title_rows_most) return 0;
    const bool marked = rows[0].fields[0].starts_with('#') || rows[0].fields[0].starts_with("```");
    const bool is_title = rows[at].apart || marked || rows[0].width == rows[at].width;
    return are_words(rows[at]) && is_title && fit_of(rows, at).mostly() ? at : 0;
}

/// Returns the index of a header that follows an empty row and has more cells than any row above, or 0. Those rows are
/// a title of several lines, such as "Report" and "Date;2024-05-01".
std::size_t below_block(const std::vector<SampleRow>& rows) {
    std::size_t widest = 0;
    for (std::size_t at = 0; at + 1 < rows.size() && at <= title_rows_most; ++at) {
        const std::size_t cells = rows[at].fields.size();
        if (at > 0 && rows[at].apart && cells > 1 && cells > widest && are_words(rows[at]) && fit_of(rows, at).mostly())
            return at;
        widest = std::max(widest, cells);
    }
    return 0;
}

/// Whether most rows have at least three cells, so that the file is not a single column.
bool is_table(const std::vector<SampleRow>& rows) {
    const auto several =
        std::count_if(rows.begin(), rows.end(), [](const SampleRow& row) { return row.fields.size() > 2; });
    return rows.size() > 2 && static_cast<std::size_t>(several) * 2 > rows.size();
}

std::string shown(char delimiter) {
    return delimiter == '\t' ? "a tab" : std::string("\"") + delimiter + "\"";
}

struct Reading {
    CsvLayout layout;
    std::size_t title_rows = 0;
    bool wholly = false;
};

/// If a space follows every delimiter in the header, it belongs to the delimiters and not to the column names.
bool has_blanks_between(const std::vector<SampleRow>& rows) {
    const auto header =
        std::find_if(rows.begin(), rows.end(), [](const SampleRow& row) { return row.fields.size() > 1; });
    return header != rows.end() && std::all_of(header->fields.begin() + 1, header->fields.end(),
                                               [](const std::string& name) { return name.starts_with(' '); });
}

/// Chooses among several possible layouts the one with the fewest rows above the header. In a tie, a layout that fits
/// all rows wins. If that does not decide either, the result reports the ambiguity in `flaw`.
CsvLayout choose(std::vector<Reading> readings) {
    auto better = [](const Reading& a, const Reading& b) {
        return std::pair(a.title_rows, !a.wholly) < std::pair(b.title_rows, !b.wholly);
    };
    std::stable_sort(readings.begin(), readings.end(), better);
    if (readings.size() > 1 && !better(readings[0], readings[1])) {
        readings[0].layout.flaw = "the delimiter could be " + shown(readings[0].layout.delimiter) + " or " +
                                  shown(readings[1].layout.delimiter) + ": choose one with --delimiter";
    }
    return readings[0].layout;
}

/// Returns why the first row may not be the header, or an empty string. `fit` compares the other rows with it.
const char* doubt_about_header(const std::vector<SampleRow>& rows, const Fit& fit, bool may_have_title,
                               bool has_short_rows) {
    const bool is_confirmed =
        fit.mostly() || fit.loosely() || (has_short_rows && fit.too_wide == 0 && is_value(rows[1].fields.front()));
    if (!is_confirmed && is_table(rows)) return header_doubt;
    return may_have_title ? title_doubt : "";
}

}  // namespace

char declared_delimiter(std::string_view line) {
    if (line.starts_with(utf8_mark)) line.remove_prefix(utf8_mark.size());
    while (!line.empty() && (line.back() == '\n' || line.back() == '\r')) line.remove_suffix(1);
    if (line.size() > 2 && line.front() == '"' && line.back() == '"') line = line.substr(1, line.size() - 2);
    return line.size() == 5 && (line.starts_with("sep=") || line.starts_with("SEP=")) ? line.back() : '\0';
}

bool is_number(std::string_view text) {
    return text.find_first_of("0123456789") != std::string_view::npos &&
           text.find_first_not_of("0123456789.,+-% ") == std::string_view::npos;
}

bool is_value(std::string_view text) {
    const auto digits =
        static_cast<std::size_t>(std::count_if(text.begin(), text.end(), [](char c) { return c >= '0' && c <= '9'; }));
    const bool hex = text.find_first_not_of("0123456789abcdefABCDEF-") == std::string_view::npos;
    const bool uuid =
        text.size() == 36 && hex && text[8] == '-' && text[13] == '-' && text[18] == '-' && text[23] == '-';
    const bool date = digits >= 4 && text.find_first_not_of("0123456789-/.:TZ +") == std::string_view::npos;
    const auto at = text.find('@');
    const bool mail = at != std::string_view::npos && at > 0 && text.find('.', at) != std::string_view::npos &&
                      text.find(' ') == std::string_view::npos;
    return is_number(text) || uuid || date || mail;
}

CsvLayout csv_layout(std::string_view sample, bool whole, char delimiter, bool at_header, bool has_short_rows,
                     CsvRow::Escapes escapes) {
    if (const char declared = declared_delimiter(line_at(sample)))
        return {delimiter != 0 ? delimiter : declared, line_at(sample).size(), false, ""};
    std::vector<Reading> plain, titled, ragged;
    bool table = false;
    char suspected = 0;  // This divides the first two rows alike, but too few of the others.
    for (char candidate : {',', ';', '\t', '|'}) {
        if (delimiter != 0 && candidate != ',') break;
        if (delimiter != 0) candidate = delimiter;
        std::vector<SampleRow> rows = rows_of(sample, whole, candidate, false, escapes);
        const bool blanks = has_blanks_between(rows);
        if (blanks) rows = rows_of(sample, whole, candidate, true, escapes);
        if (rows.empty()) continue;
        table = table || is_table(rows);
        if (rows.size() > 1 && rows[0].fields.size() > 1 && rows[0].width == rows[1].width) suspected = candidate;
        const Fit fit = fit_of(rows, 0);
        const std::size_t block = at_header ? 0 : below_block(rows);
        if (block > 0) {
            titled.push_back({{candidate, rows[block].at, blanks, ""}, block, fit_of(rows, block).wholly()});
            continue;
        }
        if (rows[0].fields.size() > 1 && (fit.mostly() || fit.delimited * 2 > fit.rows)) {
            const bool title =
                !at_header && may_be_title(blanks ? rows_of(sample, whole, candidate, false, escapes) : rows);
            const char* flaw = at_header ? "" : doubt_about_header(rows, fit, title, has_short_rows);
            (fit.mostly() ? plain : ragged).push_back({{candidate, rows[0].at, blanks, flaw}, 0, fit.wholly()});
        }
        if (const std::size_t at = at_header ? 0 : below_title(rows); at > 0)
            titled.push_back({{candidate, rows[at].at, blanks, ""}, at, fit_of(rows, at).wholly()});
    }
    if (!plain.empty()) return choose(std::move(plain));
    if (!titled.empty()) return choose(std::move(titled));
    if (!ragged.empty()) return choose(std::move(ragged));
    CsvLayout out;
    if (delimiter != 0) out.delimiter = delimiter;
    if (suspected != 0 && suspected != out.delimiter)
        out.flaw = "the first rows are divided by " + shown(suspected) +
                   ", but most lines are not: choose the delimiter with --delimiter";
    if (table && !at_header) out.flaw = header_doubt;
    return out;
}

}  // namespace ashlar::cli::import
