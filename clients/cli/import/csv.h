// CSV: a header line that names the columns, then rows (csv_splitter.h), each a record.
//
// Key: the column named by --key-column, else the one called key, else the first. Value: the column named by
// --value-column, else the one called value when there is a key column of that name, else the row as a JSON object.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "import/csv_splitter.h"
#include "import/lines.h"
#include "import/more_fields.h"
#include "import/record.h"
#include "import/tally.h"

namespace ashlar::cli::import {

struct CsvColumns {
    std::string key, value;
    char delimiter = 0;                    ///< 0: seen from the file
    std::uint64_t header_line = 0;         ///< 0: seen from the file
    bool any_bytes = false;                ///< fields need not be UTF-8
    std::optional<bool> has_escapes = {};  ///< Whether a backslash is an escape character, if the user has said so.
    MoreFields more = {};
    /// What happens to a row that may be incomplete. By default, it is judged by the rows around it.
    enum class Doubtful { judged, refused, accepted } doubtful = Doubtful::judged;
};

class CsvRows : public Reader {
public:
    CsvRows(Lines& lines, CsvColumns columns) : lines_(lines), columns_(std::move(columns)) {}

    /// Reads the header; a sentence when it does not fit the columns asked for. Call once, before next().
    std::optional<std::string> open();
    Found next() override;
    std::string remark() const override;

private:
    std::optional<std::string> find_header();
    std::optional<std::string> take_names(const std::vector<std::string>& names);
    bool is_header(const std::vector<std::string>& fields) const;
    Found record_of(const std::vector<std::string>& fields) const;

    Lines& lines_;
    CsvColumns columns_;
    std::vector<std::string> names_;
    std::uint64_t header_line_ = 0;
    std::size_t key_at_ = 0;
    std::vector<std::size_t> more_keys_at_;
    std::optional<std::size_t> value_at_, expires_at_;
    std::optional<CsvSplitter> splitter_;
    Reason with_backslashes_, repeated_headers_, joined_rows_;
    bool skips_blanks_ = false;
    bool key_chosen_ = false;  ///< by the user, or by its name
};

}  // namespace ashlar::cli::import
