// Splits CSV text into rows, and decides what a backslash means and which lines belong to a damaged row.
//
// Every line that is not empty ends up in a row or in a refusal. If a stray quote leaves it open whether a line is a
// row or a part of another row's text, that line gets a refusal of its own. It is thus neither stored nor overlooked.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "import/csv_row.h"
#include "import/lines.h"
#include "import/record.h"

namespace ashlar::cli::import {

class CsvSplitter {
public:
    struct Piece {
        std::uint64_t line = 0;
        std::vector<std::string> fields = {};
        std::optional<Refusal> refusal = {};
        bool omits_empty_fields = false;  ///< The row is short, and nothing suggests that it is damaged.
        bool may_be_cut = false;          ///< The row may be a part of one that a line break has split.
        bool may_be_several = false;      ///< The row is valid, but two stray quotes may have joined its lines.
    };

    /// Says whether a row repeats the header.
    using HeaderTest = std::function<bool(const std::vector<std::string>&)>;

    /// `has_escapes` says whether a backslash is an escape character, and is empty if the user has not said.
    CsvSplitter(Lines& lines, char delimiter, bool blanks_between, std::optional<bool> has_escapes)
        : lines_(lines), delimiter_(delimiter), blanks_between_(blanks_between), has_escapes_(has_escapes) {}

    /// Call this after the header, with its number of columns. It examines the first rows, and returns an error
    /// message if so many of them need escapes that the user has to decide about them.
    std::optional<std::string> expect_columns(std::size_t count, std::size_t sample_bytes);
    /// From now on, takes every short row to omit empty last fields, whatever the rows around it suggest.
    void accept_short_rows() { accepts_short_rows_ = true; }
    /// From now on, marks every row that has more or fewer fields than the header, and the rows next to it unless a
    /// quote lies between them. The contents of the fields no longer matter. Call this before the header is read.
    void doubt_irregular_rows(HeaderTest is_header) { is_header_ = std::move(is_header); }
    /// Returns the next row that has any content, or nothing at the end of the input.
    std::optional<Piece> next();
    /// Whether the user or a row has shown that the file has escapes.
    bool has_escapes() const { return has_escapes_.value_or(escaped_rows_ > 0); }
    /// The escapes to assume when looking ahead, where only the shape of a row matters.
    static CsvRow::Escapes assumed_escapes(std::optional<bool> has_escapes);

private:
    /// A row that lies ahead in the input.
    struct Span {
        CsvRow row;
        std::size_t bytes = 0;
        std::size_t first_line_bytes = 0;
        bool has_backslash = false;
        bool declares_delimiter = false;
        std::optional<Refusal> refusal = {};
    };

    /// A row that is made of several lines.
    struct Joined {
        std::size_t width = 0;  ///< The number of its fields, including surplus ones.
        std::size_t end = 0;    ///< How far ahead it ends.
    };

    Span parse(std::size_t at, CsvRow::Escapes escapes);
    Span parse_with_escapes(std::size_t at);
    Span interpret(std::size_t at);
    CsvRow::Escapes assumed_escapes() const { return assumed_escapes(has_escapes_); }
    CsvRow parse_line(std::string_view line) const;
    bool is_too_wide(const CsvRow& row) const;
    bool is_blank(const Span& span) const;
    bool is_plain_row(std::string_view line, std::size_t fields) const;
    bool is_short(const CsvRow& row) const;
    std::size_t rest_of_split_row(const CsvRow& beginning, std::size_t at);
    std::optional<Joined> join_padded(const CsvRow& beginning, std::size_t at);
    std::size_t rest_of_padded_row(const CsvRow& beginning);
    std::optional<std::size_t> rest_if_damaged(const CsvRow& short_row, std::size_t at);
    std::optional<CsvRow> next_row_unless_plain(std::size_t fields);
    bool may_continue(const CsvRow& row);
    bool precedes_irregular_row();
    bool is_near_irregular_row(const CsvRow& row);
    void judge_completeness(const CsvRow& row, Piece& out);
    bool fits(const CsvRow& row) const;
    bool may_have_swallowed_rows(const Span& span);
    bool has_lines_like_rows(const Span& span);
    std::size_t rest_of_broken_row();
    std::optional<Piece> take_row();

    Lines& lines_;
    char delimiter_;
    bool blanks_between_;
    std::optional<bool> has_escapes_;
    std::size_t columns_ = 0;         ///< This is 0 until the header has been read.
    std::uint64_t doubtful_end_ = 0;  ///< The lines before this offset may belong to a damaged row.
    std::uint64_t listed_end_ = 0;  ///< The rows that end by this offset are accepted, but may be parts of a split row.
    std::size_t escaped_rows_ = 0;  ///< Counts the rows that only escapes make valid.
    bool escapes_only_in_quotes_ = false;
    bool accepts_short_rows_ = false;
    HeaderTest is_header_;          ///< This is set only if irregular rows are doubted.
    std::size_t header_width_ = 0;  ///< The number of fields in the latest header, including surplus ones.
    bool met_short_row_ = false;
    bool follows_fragment_ = false;  ///< The previous line may be the beginning of a split row.
    std::string first_name_;         ///< The first field of the header, which recurs if files are concatenated.
    std::size_t whole_width_ = 0;    ///< The number of fields in the last whole row, including surplus ones.
    std::size_t whole_rows_ = 0;     ///< Counts the rows since the last short one.
};

}  // namespace ashlar::cli::import
