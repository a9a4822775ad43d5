#include "server/http_api/json_text.h"

#include <cstring>

#include "kit/byte_encoding.h"
#include "kit/text.h"

namespace ashlar::server {
namespace {

/// Whether all eight bytes are ASCII characters that need no escaping.
bool is_plain_word(const char* bytes) {
    constexpr std::uint64_t ones = 0x0101'0101'0101'0101, high_bits = 0x80 * ones;
    std::uint64_t word = 0;
    std::memcpy(&word, bytes, sizeof word);
    // Among bytes below 0x80, a subtraction sets a high bit only if some byte is smaller than what is subtracted.
    const std::uint64_t special = (word - ' ' * ones) | ((word ^ '"' * ones) - ones) | ((word ^ '\\' * ones) - ones);
    return ((word | special) & high_bits) == 0;
}

/// Appends `text` with escapes, up to the first byte that is not valid UTF-8. Returns the rest.
View append_escaped(std::string& out, View text) {
    for (;;) {
        const std::size_t plain = plain_json_prefix(text);
        out.append(text.substr(0, plain));
        text.remove_prefix(plain);
        if (text.empty() || static_cast<unsigned char>(text[0]) >= 0x80) return text;
        constexpr View characters = "\"\\\n\r\t", letters = "\"\\nrt";
        out.push_back('\\');
        if (const std::size_t at = characters.find(text[0]); at != View::npos)
            out.push_back(letters[at]);
        else
            out.append("u00").append(kit::hex(text.substr(0, 1)));
        text.remove_prefix(1);
    }
}

}  // namespace

std::size_t plain_json_prefix(View text) {
    std::size_t at = 0;
    while (at < text.size()) {
        if (text.size() - at >= 8 && is_plain_word(text.data() + at)) {
            at += 8;
            continue;
        }
        const auto byte = static_cast<unsigned char>(text[at]);
        const std::size_t length = byte < ' ' || byte == '"' || byte == '\\' ? 0 : kit::utf8_length(text.substr(at));
        if (length == 0) break;
        at += length;
    }
    return at;
}

void append_json_string(std::string& out, View text) {
    out.push_back('"');
    for (text = append_escaped(out, text); !text.empty(); text = append_escaped(out, text.substr(1)))
        out.append("\\ufffd");
    out.push_back('"');
}

void append_bytes_member(std::string& out, View name, View bytes) {
    out.push_back('"');
    const std::size_t name_end = out.append(name).size();
    if (!append_escaped(out.append("\":\""), bytes).empty()) {
        out.resize(name_end);
        kit::append_base64(out.append("_base64\":\""), bytes);
    }
    out.push_back('"');
}

}  // namespace ashlar::server
