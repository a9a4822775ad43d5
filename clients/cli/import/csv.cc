#include "import/csv.h"

#include <algorithm>

#include <boost/json.hpp>

#include "import/csv_layout.h"
#include "import/decode.h"
#include "import/field_names.h"
#include "output/byte_text.h"

namespace ashlar::cli::import {
namespace {

constexpr std::size_t sample_bytes = 64 * 1024;

std::optional<std::size_t> find_name(const std::vector<std::string>& names, std::string_view name) {
    auto at = std::find(names.begin(), names.end(), name);
    if (at == names.end()) return std::nullopt;
    return static_cast<std::size_t>(at - names.begin());
}

/// Fails with a sentence if several columns differ from the name in case alone.
std::optional<std::string> find_column(const std::vector<std::string>& names, std::string_view name,
                                       std::optional<std::size_t>& at) {
    const std::vector<std::size_t> found = fields_named({names.begin(), names.end()}, name);
    if (found.size() > 1)
        return "the CSV file has no column " + escape(name) + ", but both " + escape(names[found[0]]) + " and " +
               escape(names[found[1]]) + ": spell the name exactly with --key-column or --value-column";
    at = found.empty() ? std::nullopt : std::optional(found.front());
    return std::nullopt;
}

std::string trimmed(const std::string& name) {
    const auto first = name.find_first_not_of(' ');
    return first == std::string::npos ? "" : name.substr(first, name.find_last_not_of(' ') - first + 1);
}

}  // namespace

/// Goes to the line that names the columns, and finds out what separates them.
std::optional<std::string> CsvRows::find_header() {
    Line line;
    while (columns_.header_line > lines_.number())
        if (!lines_.next(line)) return "the file has no line " + std::to_string(columns_.header_line);
    const std::string_view sample = lines_.ahead(sample_bytes);
    const bool has_short_rows = columns_.doubtful == CsvColumns::Doubtful::accepted;
    CsvLayout layout = csv_layout(sample, sample.size() < sample_bytes, columns_.delimiter, columns_.header_line > 0,
                                  has_short_rows, CsvSplitter::assumed_escapes(columns_.has_escapes));
    if (!layout.flaw.empty()) return layout.flaw;
    splitter_.emplace(lines_, layout.delimiter, layout.blanks_between, columns_.has_escapes);
    skips_blanks_ = layout.blanks_between;
    if (has_short_rows) splitter_->accept_short_rows();
    if (columns_.doubtful == CsvColumns::Doubtful::refused)
        splitter_->doubt_irregular_rows([this](const auto& fields) { return is_header(fields); });
    if (columns_.header_line == 0) lines_.take(layout.header_at);
    return std::nullopt;
}

std::optional<std::string> CsvRows::open() {
    if (auto flaw = find_header()) return flaw;
    const auto header = splitter_->next();
    if (!header) return "the CSV file is empty: it needs a header line";
    if (header->refusal) return "the CSV header is not a valid row: " + header->refusal->reason;
    header_line_ = header->line;
    if (auto flaw = take_names(header->fields)) return flaw;
    return splitter_->expect_columns(names_.size(), sample_bytes);
}

std::optional<std::string> CsvRows::take_names(const std::vector<std::string>& names) {
    names_.clear();
    for (const std::string& name : names) names_.push_back(trimmed(name));
    while (names_.size() > 1 && names_.back().empty()) names_.pop_back();
    for (std::size_t i = 0; i < names_.size(); ++i) {
        if (find_name(names_, names_[i]) == i) continue;
        const std::string which = "the CSV header on line " + std::to_string(header_line_);
        return which +
               (names_[i].empty() ? " has unnamed columns" : " contains column " + escape(names_[i]) + " twice") +
               " (use --header-line to choose another line)";
    }
    std::string known = "; its columns are: ";
    for (const auto& name : names_) known += (&name == names_.data() ? "" : ", ") + escape(name);
    std::optional<std::size_t> key;
    if (auto flaw = find_column(names_, columns_.key.empty() ? "key" : columns_.key, key)) return flaw;
    if (!key && !columns_.key.empty())
        return "the CSV file has no column " + escape(columns_.key) + known +
               (columns_.key.find(',') == std::string::npos ? "" : " (repeat --key-column for each part of a key)");
    for (const std::string& name : columns_.more.keys) {
        std::optional<std::size_t> at;
        if (auto flaw = find_column(names_, name, at)) return flaw;
        if (!at) return "the CSV file has no column " + escape(name) + known;
        more_keys_at_.push_back(*at);
    }
    if (!columns_.more.expires.empty()) {
        if (auto flaw = find_column(names_, columns_.more.expires, expires_at_)) return flaw;
        if (!expires_at_) return "the CSV file has no column " + escape(columns_.more.expires) + known;
    }
    key_at_ = key.value_or(0);
    key_chosen_ = key.has_value();
    const bool said = key_chosen_ || columns_.header_line > 0 || !columns_.value.empty();
    if (!said && std::any_of(names_.begin(), names_.end(), is_value)) {
        return "the first line looks like data rather than a header. Add a header, as in (echo id,name; cat FILE) | "
               "ashlar import - --format csv, or accept this line as the header with --header-line " +
               std::to_string(header_line_);
    }
    if (!columns_.value.empty()) {
        if (auto flaw = find_column(names_, columns_.value, value_at_)) return flaw;
        if (!value_at_) return "the CSV file has no column " + escape(columns_.value) + known;
    } else if (!fields_named({names_[key_at_]}, "key").empty()) {
        return find_column(names_, "value", value_at_);
    }
    return std::nullopt;
}

std::string CsvRows::remark() const {
    std::string out;
    const auto add = [&out](const std::string& text) { out += (out.empty() ? "" : "; ") + text; };
    const auto mention = [&add](const Reason& rows, const std::string& what) {
        if (rows.count > 0)
            add(what + ": " + std::to_string(rows.count) + ", the first on line " + std::to_string(rows.lines.front()));
    };
    const std::string& key = names_[key_at_];
    if (!key_chosen_)
        add("the first column was used as the key: " + (key.empty() ? "(unnamed)" : escape(key)) +
            " (use --key-column to choose another)");
    if (header_line_ > 1)
        add("the header was read from line " + std::to_string(header_line_) + " (use --header-line to choose another)");
    if (skips_blanks_) add("spaces after a delimiter were skipped, because the header has them too");
    mention(joined_rows_, "rows that stray quotes may have joined, because each of their lines looks like a row");
    mention(repeated_headers_, "repetitions of the header that were skipped");
    if (splitter_->has_escapes())
        mention(with_backslashes_,
                "rows with a backslash, which you should check because programs escape it differently");
    // Who named the column of the value knows what that leaves out.
    if (!value_at_ || !columns_.value.empty()) return out;
    std::string others;
    for (std::size_t i = 0; i < names_.size(); ++i)
        if (i != key_at_ && i != *value_at_ && i != expires_at_ && std::ranges::count(more_keys_at_, i) == 0)
            others += (others.empty() ? "" : ", ") + escape(names_[i]);
    if (!others.empty()) add("columns other than the key and value were not stored: " + others);
    return out;
}

Found CsvRows::record_of(const std::vector<std::string>& fields) const {
    const auto beyond = fields.begin() + static_cast<std::ptrdiff_t>(std::min(fields.size(), names_.size()));
    const bool more = std::any_of(beyond, fields.end(), [](const std::string& field) { return !field.empty(); });
    if (fields.size() < names_.size() || more) {
        const char* option = more ? "--header-line" : "--allow-short-rows and --header-line";
        return refuse("row with a different number of fields than the header",
                      std::to_string(fields.size()) + " instead of " + std::to_string(names_.size()) +
                          " as in the header on line " + std::to_string(header_line_) + "; see " + option);
    }
    if (!columns_.any_bytes && !std::all_of(fields.begin(), fields.end(), is_utf8)) {
        return refuse("not UTF-8: specify the file's encoding, for example --encoding windows-1252");
    }
    Found out;
    out.kind = Found::Kind::record;
    out.record.key = fields[key_at_];
    if (!more_keys_at_.empty()) {
        std::vector<std::string> parts{fields[key_at_]};
        for (const std::size_t at : more_keys_at_) parts.push_back(fields[at]);
        if (const auto why = join_key(parts, columns_.more.separator, out.record.key))
            return refuse(why->reason, why->detail);
    }
    boost::json::object object;
    for (std::size_t i = 0; !value_at_ && i < names_.size(); ++i) {
        if (!is_utf8(names_[i]) || !is_utf8(fields[i]))
            return refuse(
                "row that is not UTF-8 and cannot be stored as JSON (use --value-column to store one column)");
        object[names_[i]] = fields[i];
    }
    out.record.values.push_back({value_at_ ? fields[*value_at_] : boost::json::serialize(object), {}, false, {}});
    if (const auto why = set_expiry(expires_at_ ? fields[*expires_at_] : "", out))
        return refuse(why->reason, why->detail);
    return out;
}

/// Files that were concatenated repeat the header, perhaps with a byte order mark.
bool CsvRows::is_header(const std::vector<std::string>& fields) const {
    const std::string mark(utf8_mark);
    if (names_.size() < 2 || fields.size() < names_.size()) return false;
    for (std::size_t i = fields.size(); i-- > 1;)
        if (trimmed(fields[i]) != (i < names_.size() ? names_[i] : "")) return false;
    const std::string first = trimmed(fields[0]);
    return first == names_[0] || first == mark + names_[0] || first == mark + '"' + names_[0] + '"';
}

Found CsvRows::next() {
    auto piece = splitter_->next();
    for (; piece && is_header(piece->fields); piece = splitter_->next()) repeated_headers_.add(piece->line);
    const bool is_strict = columns_.doubtful == CsvColumns::Doubtful::refused;
    if (piece && piece->omits_empty_fields) piece->fields.resize(names_.size());
    Found out;
    if (piece && lines_.trouble().empty())
        out = piece->refusal ? refuse(piece->refusal->reason, piece->refusal->detail) : record_of(piece->fields);
    if (out.kind == Found::Kind::record && piece->may_be_cut && is_strict)
        out = refuse("row that may have been split by a line break",
                     "--strict needs this line and those next to it to have exactly as many delimiters as the header: "
                     "put a field that has a line break in quotes, or omit --strict if rows end with a delimiter");
    if (out.kind == Found::Kind::record) {
        const auto has_backslash = [](const std::string& field) { return field.find('\\') != std::string::npos; };
        if (std::ranges::any_of(piece->fields, has_backslash)) with_backslashes_.add(piece->line);
        if (piece->may_be_several) joined_rows_.add(piece->line);
        out.is_short = piece->omits_empty_fields;
        out.may_be_cut = piece->may_be_cut;
    }
    out.line = piece ? piece->line : lines_.number();
    out.end_offset = lines_.offset();
    return out;
}

}  // namespace ashlar::cli::import
