#include "import/csv_row.h"

#include <algorithm>

namespace ashlar::cli::import {

void CsvRow::consume_line(std::string_view line) {
    std::string_view content = line;
    if (content.ends_with('\n')) content.remove_suffix(1);
    if (content.ends_with('\r')) content.remove_suffix(1);
    std::string_view rest = content;
    for (std::size_t at = 0; escapes_ != Escapes::none && (at = rest.find('\\')) != std::string_view::npos;) {
        consume_content(rest.substr(0, at));
        const char next = at + 1 < rest.size() ? rest[at + 1] : '\n';
        const bool escapes = (open() || escapes_ == Escapes::everywhere) &&
                             (next == '\\' || next == '"' || next == '\'' || next == delimiter_);
        has_unquoted_backslash_ = has_unquoted_backslash_ || (!escapes && !open());
        if (at_ == At::closed) at_ = At::broken;
        if (at_ == At::begin) at_ = At::plain;
        fields_.back() += escapes ? next : '\\';
        rest.remove_prefix(at + (escapes ? 2 : 1));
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
            begins_in_quotes_ = begins_in_quotes_ || fields_.size() == 1;
            text.remove_prefix(1);
            at_ = At::quoted;
        } else {
            const std::string_view plain = text.substr(0, text.find(delimiter_));
            has_unquoted_quote_ = has_unquoted_quote_ || plain.find('"') != std::string_view::npos;
            has_unquoted_return_ = has_unquoted_return_ || plain.find('\r') != std::string_view::npos;
            fields_.back() += plain;
            text.remove_prefix(plain.size());
            at_ = At::plain;
        }
    }
}

std::size_t CsvRow::filled_fields() const {
    std::size_t count = fields_.size();
    while (count > 0 && fields_[count - 1].empty()) --count;
    return count;
}

}  // namespace ashlar::cli::import
