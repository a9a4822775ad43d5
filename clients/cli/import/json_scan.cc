#include "import/json_scan.h"

#include <boost/json.hpp>

namespace ashlar::cli::import {
namespace {

bool is_blank(char c) {
    return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

/// Removes leading white space and commas.
std::string_view without_blanks(std::string_view text) {
    while (!text.empty() && (is_blank(text.front()) || text.front() == ',')) text.remove_prefix(1);
    return text;
}

/// Returns the value at the start of a valid JSON text.
std::string_view first_value(std::string_view text) {
    JsonScan scan;
    return text.substr(0, scan.consume(text));
}

}  // namespace

std::size_t JsonScan::consume(std::string_view bytes) {
    std::size_t at = 0;
    while (at < bytes.size() && state_ == State::more) {
        if (in_text_ && !escaped_) {
            // Skip quickly through strings, which make up most of a large file.
            const auto next = bytes.find_first_of("\"\\\n", at);
            at = next == std::string_view::npos ? bytes.size() : next;
            if (at == bytes.size()) break;
        }
        const bool bare_word = in_word_ && open_.empty();
        consume_char(bytes[at]);
        // The character that ends a top-level number or literal is not part of it.
        if (bare_word && state_ == State::done) break;
        ++at;
    }
    return at;
}

void JsonScan::begin_value() {
    if (wants_ != Wants::value && wants_ != Wants::value_or_end) state_ = State::broken;
}

void JsonScan::end_value() {
    wants_ = Wants::comma_or_end;
    if (open_.empty()) state_ = State::done;
}

void JsonScan::consume_char(char c) {
    if (in_text_) {
        if (c == '\n') state_ = State::broken;  // A string cannot contain a line break.
        if (c == '"' && !escaped_) {
            in_text_ = false;
            if (is_name_) {
                wants_ = Wants::colon;
            } else {
                end_value();
            }
        }
        escaped_ = c == '\\' && !escaped_;
        return;
    }
    if (in_word_) {
        // The word must not hide the beginning of a value, whose end would then close the wrong bracket.
        if (c == '{' || c == '[') state_ = State::broken;
        if (!is_blank(c) && c != ',' && c != '}' && c != ']') return;
        in_word_ = false;
        end_value();
        if (state_ == State::done) return;
    }
    if (is_blank(c)) return;
    if (c == '"') {
        is_name_ = wants_ == Wants::name || wants_ == Wants::name_or_end;
        if (!is_name_) begin_value();
        in_text_ = true;
    } else if (c == '{' || c == '[') {
        begin_value();
        open_.push_back(c);
        if (open_.size() > json_depth_max) state_ = State::broken;
        wants_ = c == '{' ? Wants::name_or_end : Wants::value_or_end;
    } else if (c == '}' || c == ']') {
        const bool fits = !open_.empty() && (open_.back() == '{') == (c == '}');
        const bool may_end =
            wants_ == Wants::comma_or_end || wants_ == (c == '}' ? Wants::name_or_end : Wants::value_or_end);
        if (!fits || !may_end) {
            state_ = State::broken;
            return;
        }
        open_.pop_back();
        end_value();
    } else if (c == ':') {
        if (wants_ != Wants::colon) state_ = State::broken;
        wants_ = Wants::value;
    } else if (c == ',') {
        if (wants_ != Wants::comma_or_end) state_ = State::broken;
        wants_ = !open_.empty() && open_.back() == '{' ? Wants::name : Wants::value;
    } else {
        begin_value();
        in_word_ = true;
    }
}

std::optional<std::string_view> member_text(std::string_view object, std::string_view name) {
    std::optional<std::string_view> out;
    object.remove_prefix(object.find('{') + 1);
    while (true) {
        object = without_blanks(object);
        if (object.empty() || object.front() == '}') return out;
        const std::string_view spelled = first_value(object);
        object = without_blanks(object.substr(spelled.size()));
        object = without_blanks(object.substr(1));  // Skips the colon.
        const std::string_view value = first_value(object);
        boost::system::error_code bad;
        const auto read = boost::json::parse(spelled, bad);
        if (!bad && read.is_string() && std::string_view(read.get_string()) == name)
            out = value;  // The last duplicate wins.
        object.remove_prefix(value.size());
    }
}

std::vector<std::string_view> element_texts(std::string_view array) {
    std::vector<std::string_view> out;
    array.remove_prefix(array.find('[') + 1);
    while (true) {
        array = without_blanks(array);
        if (array.empty() || array.front() == ']') return out;
        out.push_back(first_value(array));
        array.remove_prefix(out.back().size());
    }
}

std::string on_one_line(std::string_view value) {
    if (value.find('\n') == std::string_view::npos) return std::string(value);
    std::string out;
    out.reserve(value.size());
    bool in_text = false, escaped = false;
    for (const char c : value) {
        if (in_text || !is_blank(c)) out.push_back(c);
        if (c == '"' && !escaped) in_text = !in_text;
        escaped = in_text && c == '\\' && !escaped;
    }
    return out;
}

}  // namespace ashlar::cli::import
