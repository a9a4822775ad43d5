#include "import/csv_row.h"

#include <algorithm>

namespace ashlar::cli::import {

void CsvRow::consume_line(std::string_view line) {
    std::string_view content = line;
    if (content.ends_with('\n')) content.remove_suffix(1);
    if (content.ends_with('\r')) content.remove_suffix(1);
    std::string_view rest = content;
    for (std::size_t at = 0; has_escapes_ && !rest.empty() && (at = rest.find('\\')) < rest.size() - 1;
         rest.remove_prefix(at + 2)) {
        consume_content(rest.substr(0, at));
        if (at_ == At::closed) at_ = At::broken;
        if (at_ == At::begin) at_ = At::plain;
        fields_.back() += rest[at + 1];
    }
    consume_content(rest);
    if (open()) fields_.back() += line.substr(content.size());
}

void CsvRow::consume_content(std::string_view text) {
    while (!text.empty() && at_ != At::broken) {
        const char c = text.front();
        if (at_ == At::quoted) {
            const auto quote = text.find('"');
            fields_.back() += text.substr(0, quote);
            if (quote == std::string_view::npos) return;
            text.remove_prefix(quote + 1);
            at_ = At::closed;
        } else if (at_ == At::closed && c == '"') {
            fields_.back() += '"';
            text.remove_prefix(1);
            at_ = At::quoted;
        } else if (c == delimiter_) {
            fields_.emplace_back();
            text.remove_prefix(1);
            if (blanks_between_) text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
            at_ = At::begin;
        } else if (at_ == At::closed) {
            at_ = At::broken;
        } else if (at_ == At::begin && c == '"') {
            text.remove_prefix(1);
            at_ = At::quoted;
        } else {
            const std::string_view plain = text.substr(0, text.find(delimiter_));
            fields_.back() += plain;
            text.remove_prefix(plain.size());
            at_ = At::plain;
        }
    }
}

bool CsvRow::empty() const {
    return std::all_of(fields_.begin(), fields_.end(), [](const std::string& field) { return field.empty(); });
}

}  // namespace ashlar::cli::import
