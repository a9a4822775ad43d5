// The options of `ashlar import`.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "ashlar_types.h"
#include "common/result.h"

namespace ashlar::cli {

struct Import {
    std::string table, file;  ///< The file "-" is standard input.
    std::string format;       ///< json, csv or control. If empty, it is detected from the file's name or content.
    std::string key_field;    ///< The value of --key-field or --key-column.
    std::vector<std::string> more_key_fields;  ///< The values of their repetitions.
    std::string ttl_field;                     ///< Only for JSON.
    std::string expires_field;
    std::string escape;  ///< Only for CSV: backslash, none, or empty if the user has not said.
    std::string value_column, key_prefix, state_file, acked_file;
    std::string encoding;                ///< If empty, it is detected, with UTF-8 as the default.
    char delimiter = 0;                  ///< If 0, it is detected.
    std::uint64_t header_line = 0;       ///< Only for CSV. If 0, it is detected.
    std::uint64_t record_bytes_max = 0;  ///< If 0, it is derived from the node's limit on the size of an entry.
    std::uint32_t batch = 0;             ///< Records per call. If 0, it is chosen automatically.
    bool resume = true;
    bool strict = false;
    bool allow_short_rows = false;
    bool create_table = false;
    std::optional<std::int64_t> ttl_s;
    thrift::RequestOptions options;
};

/// Validates the options and fills in what the file's name implies. Returns the usage error, if any.
std::optional<Failure> finish_import(Import& import, const std::string& delimiter, const std::string& column);

}  // namespace ashlar::cli
