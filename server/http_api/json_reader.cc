#include "server/http_api/json_reader.h"

#include <algorithm>
#include <charconv>

#include "kit/byte_encoding.h"
#include "kit/text.h"
#include "server/http_api/json_text.h"

namespace ashlar::server {
namespace {

void append_utf8(Bytes& out, std::uint32_t point) {
    constexpr std::uint32_t leads[] = {0, 0xC0, 0xE0, 0xF0};
    const int more = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
    out.push_back(static_cast<char>(leads[more] | point >> 6 * more));
    for (int i = more - 1; i >= 0; --i) out.push_back(static_cast<char>(0x80 | (point >> 6 * i & 0x3F)));
}

}  // namespace

void JsonReader::reject(std::string message) {
    if (!error_) error_ = fail(Code::invalid_request, std::move(message));
    at_ = text_.size();
}

void JsonReader::reject_syntax(View expected) {
    reject(kit::text("the body is not valid JSON: expected ", expected,
                     at_ == text_.size() ? " at its end" : kit::text(" at byte ", at_ + 1)));
}

void JsonReader::reject_value(View what, View rule) {
    if (peek() == 0) return reject_syntax("a value");
    reject(kit::text(what, " ", rule, text_.substr(at_).starts_with("null") ? ", not null" : ""));
}

Result<void> JsonReader::finish() {
    peek();
    if (at_ != text_.size()) reject_syntax("nothing more");
    if (error_) return *error_;
    return {};
}

char JsonReader::peek() {
    for (; at_ < text_.size(); ++at_)
        if (const char next = text_[at_]; next != ' ' && next != '\n' && next != '\r' && next != '\t') return next;
    return 0;
}

bool JsonReader::skip(char wanted) {
    if (peek() != wanted) return false;
    ++at_;
    return true;
}

bool JsonReader::open(char bracket, View what, View rule) {
    if (!skip(bracket)) reject_value(what, rule);
    return !error_;
}

bool JsonReader::has_next(char bracket, bool is_first) {
    if (error_ || skip(bracket)) return false;
    if (!is_first && !skip(',')) reject_syntax(kit::text("a comma or ", bracket));
    return !error_;
}

View JsonReader::read_name() {
    if (!skip('"')) reject_syntax("a field name in double quotes");
    const View name = read_string_contents();
    if (!skip(':')) reject_syntax("a colon");
    return name;
}

View JsonReader::read_string(View what) {
    return open('"', what, "must be a string") ? read_string_contents() : View();
}

/// Reads from after the opening quote to after the closing one. Only a string with escapes is copied.
View JsonReader::read_string_contents() {
    Bytes* decoded = nullptr;
    while (!error_) {
        const View plain = text_.substr(at_, plain_json_prefix(text_.substr(at_)));
        at_ += plain.size();
        if (at_ == text_.size()) {
            reject_syntax("a closing quote");
        } else if (text_[at_] == '"') {
            ++at_;
            return decoded == nullptr ? plain : View(decoded->append(plain));
        } else if (text_[at_] == '\\') {
            if (decoded == nullptr) decoded = &strings_.emplace_front();
            read_escape(decoded->append(plain));
        } else if (static_cast<unsigned char>(text_[at_]) < ' ') {
            reject_syntax("an escape such as \\n instead of a control character");
        } else {
            reject(kit::text("the body is not valid UTF-8 at byte ", at_ + 1,
                             ": send other bytes in a field whose name ends in _base64"));
        }
    }
    return {};
}

void JsonReader::read_escape(Bytes& out) {
    constexpr View letters = "\"\\/bfnrt", characters = "\"\\/\b\f\n\r\t";
    if (const std::size_t at = at_ + 1 < text_.size() ? letters.find(text_[at_ + 1]) : View::npos; at != View::npos) {
        out.push_back(characters[at]);
        at_ += 2;
        return;
    }
    const std::size_t began = at_;
    const std::optional<std::uint32_t> unit = read_code_unit();
    if (!unit) return reject_syntax("a valid escape");
    if (*unit < 0xD800 || *unit > 0xDFFF) return append_utf8(out, *unit);
    const std::uint32_t low = read_code_unit().value_or(0);
    if (*unit >= 0xDC00 || low < 0xDC00 || low > 0xDFFF)
        return reject(
            kit::text("the escape at byte ", began + 1, " is an unpaired surrogate, which is not valid UTF-8"));
    append_utf8(out, 0x10000 + ((*unit - 0xD800) << 10 | (low - 0xDC00)));
}

/// Reads an escape of the form \uXXXX, if there is one.
std::optional<std::uint32_t> JsonReader::read_code_unit() {
    constexpr std::size_t length = 6;
    const View escape = text_.substr(at_, length);
    if (escape.size() != length || !escape.starts_with("\\u")) return std::nullopt;
    std::uint32_t unit = 0;
    const char* const end = escape.data() + length;
    if (std::from_chars(escape.data() + 2, end, unit, 16).ptr != end) return std::nullopt;
    at_ += length;
    return unit;
}

View JsonReader::read_base64(View what) {
    std::optional<Bytes> bytes = kit::from_base64(read_string(what));
    if (bytes) return strings_.emplace_front(std::move(*bytes));
    reject(kit::text(what, " is not valid base64: it must use + and /, be padded with =, and contain no line breaks"));
    return {};
}

std::int64_t JsonReader::read_integer(View what, std::int64_t least, std::int64_t most) {
    peek();
    const View rest = text_.substr(at_), number = rest.substr(0, rest.find_first_not_of("0123456789+-.eE"));
    const std::size_t point = number.find('.');
    const bool has_zero_fraction =
        point != View::npos && point + 1 < number.size() && number.find_first_not_of('0', point + 1) == View::npos;
    const View whole = has_zero_fraction ? number.substr(0, point) : number;
    const View digits = whole.substr(whole.starts_with('-') ? 1 : 0);
    std::int64_t value = 0;
    const auto [end, error] = std::from_chars(whole.data(), whole.data() + whole.size(), value);
    const bool is_integer =
        error == std::errc{} && end == whole.data() + whole.size() && (digits.size() == 1 || digits[0] != '0');
    if (!is_integer || value < least || value > most) {
        const bool is_decimal = whole.find_first_of(".eE") != View::npos;
        reject_value(what, kit::text("must be an integer from ", least, " to ", most,
                                     is_decimal ? ", without a fraction or an exponent" : ""));
        return least;
    }
    at_ += number.size();
    return value;
}

bool JsonReader::is_empty_value() {
    const char first = peek();
    const View rest = text_.substr(std::min(at_ + 1, text_.size()));
    const auto next_outside = [rest](View skipped) {
        return rest.substr(std::min(rest.find_first_not_of(skipped), rest.size()), 1);
    };
    if (first == '"') return rest.starts_with('"');
    if (first == '[') return next_outside(" \n\r\t") == "]";
    return first == '0' && next_outside(".0").find_first_of("123456789eE") == View::npos;
}

bool JsonReader::read_boolean(View what) {
    const bool value = peek() == 't';
    const View word = value ? "true" : "false";
    if (text_.substr(at_).starts_with(word))
        at_ += word.size();
    else
        reject_value(what, "must be true or false");
    return value;
}

}  // namespace ashlar::server
