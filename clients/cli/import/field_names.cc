#include "import/field_names.h"

#include <algorithm>
#include <clocale>
#include <cwctype>

namespace ashlar::cli::import {
namespace {

/// Trims a UTF-8 name and returns its code points in lower case. The result does not depend on the user's locale.
std::u32string folded_name(std::string_view name) {
    static const locale_t unicode = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
    while (name.starts_with(' ')) name.remove_prefix(1);
    while (name.ends_with(' ')) name.remove_suffix(1);
    std::u32string out;
    for (const char c : name) {
        const unsigned byte = static_cast<unsigned char>(c);
        if ((byte & 0xc0U) == 0x80U && !out.empty())
            out.back() = out.back() << 6U | (byte & 0x3fU);
        else
            out.push_back(byte >= 0xf0U   ? byte & 0x07U
                          : byte >= 0xe0U ? byte & 0x0fU
                          : byte >= 0xc0U ? byte & 0x1fU
                                          : byte);
    }
    for (char32_t& letter : out) letter = unicode != nullptr ? ::towlower_l(letter, unicode) : std::towlower(letter);
    return out;
}

}  // namespace

std::vector<std::size_t> fields_named(const std::vector<std::string_view>& names, std::string_view wanted) {
    if (const auto exact = std::ranges::find(names, wanted); exact != names.end())
        return {static_cast<std::size_t>(exact - names.begin())};
    const std::u32string folded = folded_name(wanted);
    std::vector<std::size_t> out;
    for (std::size_t i = 0; i < names.size(); ++i)
        if (folded_name(names[i]) == folded) out.push_back(i);
    return out;
}

}  // namespace ashlar::cli::import
