// What a command line asks of import, as values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "ashlar_types.h"
#include "common/result.h"

namespace ashlar::cli {

struct Import {
    std::string table, file;  ///< file: "-" is standard input
    std::string format;       ///< json, csv, control; empty: by the name, or what the file holds
    std::string key_field;    ///< --key-field or --key-column
    std::string ttl_field;    ///< JSON
    std::string value_column, key_prefix, state_file, acked_file;
    std::string encoding;                ///< empty: seen from the file, else UTF-8
    char delimiter = 0;                  ///< 0: seen from the file
    std::uint64_t header_line = 0;       ///< of a CSV file; 0: seen from the file
    std::uint64_t record_bytes_max = 0;  ///< 0: as much as the node's largest entry may take
    std::uint32_t batch = 0;             ///< records per call; 0: chosen
    bool resume = true;
    bool strict = false;
    bool create_table = false;
    std::optional<std::int64_t> ttl_s;
    thrift::RequestOptions options;
};

/// Checks what was typed and fills in what the file's name says. Gives nothing, or the usage failure to show.
std::optional<Failure> finish_import(Import& import, const std::string& delimiter, const std::string& column);

}  // namespace ashlar::cli
