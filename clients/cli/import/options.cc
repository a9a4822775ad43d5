#include "import/options.h"

namespace ashlar::cli {

std::optional<Failure> finish_import(Import& import, const std::string& delimiter, const std::string& column) {
    if (!column.empty()) {
        if (!import.key_field.empty())
            return misused("--key-field (JSON) and --key-column (CSV) cannot be used together");
        import.key_field = column;
    }
    if (!import.format.empty() && import.format != "json" && import.format != "csv" && import.format != "control") {
        return misused("--format " + import.format + " is not one of json, csv, control");
    }
    if (!import.ttl_field.empty() && !import.expires_field.empty())
        return misused("--ttl-field and --expires-field cannot be used together");
    if (delimiter.size() > 1 && delimiter != "\\t") return misused("--delimiter must be one byte, or \\t");
    if (import.file.ends_with(".tsv")) import.delimiter = '\t';
    if (!delimiter.empty()) import.delimiter = delimiter == "\\t" ? '\t' : delimiter[0];
    if (import.delimiter == '"' || import.delimiter == '\n' || import.delimiter == '\r') {
        return misused("--delimiter must not be a quote or a line break");
    }
    return std::nullopt;
}

}  // namespace ashlar::cli
