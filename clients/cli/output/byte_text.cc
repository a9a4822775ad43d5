#include "output/byte_text.h"

#include <array>
#include <cstdio>
#include <ctime>

#include <boost/algorithm/hex.hpp>

#include "kit/quoted_name.h"

namespace ashlar::cli {
namespace {

unsigned byte_of(char c) {
    return static_cast<unsigned char>(c);
}

/// C1 controls steer some terminals as escape sequences do, and bidirectional controls reorder the rest of the line.
bool steers_terminal(std::string_view sequence) {
    if (sequence.size() == 1) return byte_of(sequence[0]) < 0x20 || sequence[0] == 0x7F;
    return kit::invisible_control(sequence).bytes != 0;
}

}  // namespace

std::optional<std::string> from_hex(std::string_view text) {
    std::string out;
    try {
        boost::algorithm::unhex(text.begin(), text.end(), std::back_inserter(out));
    } catch (const boost::algorithm::hex_decode_error&) {
        return std::nullopt;
    }
    return out;
}

std::string_view trimmed(std::string_view text) {
    constexpr std::string_view blanks = " \t\r\n";
    const auto first = text.find_first_not_of(blanks);
    return first == std::string_view::npos ? "" : text.substr(first, text.find_last_not_of(blanks) + 1 - first);
}

std::string escape(std::string_view bytes) {
    std::string out;
    out.reserve(bytes.size());
    while (!bytes.empty()) {
        std::size_t length = kit::utf8_length(bytes);
        std::string_view sign = bytes.substr(0, length == 0 ? 1 : length);
        bytes.remove_prefix(sign.size());
        if (sign == "\\") {
            out += "\\\\";
        } else if (sign == "\n") {
            out += "\\n";
        } else if (sign == "\t") {
            out += "\\t";
        } else if (length == 0 || steers_terminal(sign)) {
            for (char c : sign) {
                out += "\\x";
                out += kit::hex({&c, 1});
            }
        } else {
            out += sign;
        }
    }
    return out;
}

std::string preview(std::string_view bytes, std::size_t most) {
    if (bytes.size() <= most) return escape(bytes);
    // Do not cut a sign in two: step back over at most three continuation bytes.
    std::size_t cut = most;
    for (int i = 0; i < 3 && cut > 0 && (byte_of(bytes[cut]) & 0xC0) == 0x80; ++i) --cut;
    return escape(bytes.substr(0, cut)) + "...";
}

std::string utc_time(std::int64_t microseconds) {
    std::int64_t seconds = microseconds / 1'000'000, rest = microseconds % 1'000'000;
    if (rest < 0) {
        rest += 1'000'000;
        --seconds;
    }
    std::time_t when = seconds;
    std::tm parts{};
    if (gmtime_r(&when, &parts) == nullptr) return std::to_string(microseconds) + " us";
    std::array<char, 80> text{};
    std::snprintf(text.data(), text.size(), "%04d-%02d-%02dT%02d:%02d:%02d.%06lldZ", parts.tm_year + 1900,
                  parts.tm_mon + 1, parts.tm_mday, parts.tm_hour, parts.tm_min, parts.tm_sec,
                  static_cast<long long>(rest));
    return text.data();
}

std::string grouped(std::int64_t number) {
    std::string digits = std::to_string(number);
    std::size_t first = number < 0 ? 1 : 0;
    for (std::size_t at = digits.size(); at > first + 3;) {
        at -= 3;
        digits.insert(at, 1, ',');
    }
    return digits;
}

std::string counted(std::size_t number, std::string_view noun) {
    return kit::text(number, " ", noun, number == 1 ? "" : "s");
}

std::string in_sentence(const std::vector<std::string>& words, const char* last_joint) {
    std::string out;
    for (std::size_t i = 0; i < words.size(); ++i)
        out += (i == 0 ? "" : i + 1 == words.size() ? last_joint : ", ") + words[i];
    return out;
}

std::string percent(std::int32_t ppm) {
    const std::int32_t tenths = (ppm + 500) / 1000;
    return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + "%";
}

std::string byte_size(double bytes) {
    static constexpr std::array<const char*, 5> units = {"B", "KiB", "MiB", "GiB", "TiB"};
    std::size_t unit = 0;
    while (bytes >= 1024 && unit + 1 < units.size()) {
        bytes /= 1024;
        ++unit;
    }
    std::array<char, 48> text{};
    std::snprintf(text.data(), text.size(), unit == 0 ? "%.0f %s" : "%.1f %s", bytes, units[unit]);
    return text.data();
}

DotParts parts_of(const std::string& dot) {
    auto first = dot.find(':');
    auto second = first == std::string::npos ? first : dot.find(':', first + 1);
    if (second == std::string::npos) return {};
    return {dot.substr(0, first), dot.substr(first + 1, second - first - 1), dot.substr(second + 1)};
}

}  // namespace ashlar::cli
