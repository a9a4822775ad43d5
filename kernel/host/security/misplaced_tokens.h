// Finds tokens that were pasted in the wrong place, so that they are neither stored nor quoted. The functions are pure.
#pragma once

#include <strings.h>

#include <algorithm>
#include <cctype>
#include <string>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::host {

/// Every secret begins with this prefix, by which people and secret scanners can recognise it.
inline constexpr View token_prefix = "ashlar_";
inline constexpr std::size_t token_secret_digits = 64;
/// This many digits count as most of a token. It is more than a UUID or the serial number of a certificate has.
inline constexpr std::size_t token_like_digits = 48;

inline View leading_hex_digits(View text) {
    return text.substr(0, text.find_first_not_of("0123456789abcdefABCDEF"));
}

/// Returns the first run of at least `least` hexadecimal digits after a token's prefix, or an empty view. Case is
/// ignored, because it hides nothing.
inline View find_token_digits(View text, std::size_t least) {
    for (; text.size() >= token_prefix.size() + least; text.remove_prefix(1)) {
        if (text[token_prefix.size() - 1] != '_' ||
            ::strncasecmp(text.data(), token_prefix.data(), token_prefix.size()) != 0)
            continue;
        const View digits = leading_hex_digits(text.substr(token_prefix.size()));
        if (digits.size() >= least) return digits;
    }
    return {};
}

/// Whether the text contains a token, or most of one.
inline bool contains_token(View text) {
    return !find_token_digits(text, token_like_digits).empty();
}

/// Returns the token that each long run of digits would be, if it is a token that has lost its prefix, its case or, as
/// a serial number does, its leading zeros. Such a run may just as well be a hash.
inline std::vector<std::string> possible_bare_tokens(View text) {
    std::vector<std::string> out;
    while (!text.empty()) {
        const View digits = leading_hex_digits(text);
        text.remove_prefix(std::max<std::size_t>(digits.size(), 1));
        if (digits.size() < token_like_digits || digits.size() > token_secret_digits) continue;
        std::string& token = out.emplace_back(token_prefix).append(token_secret_digits - digits.size(), '0');
        for (const char digit : digits) token += static_cast<char>(std::tolower(digit));
    }
    return out;
}

/// Replaces the digits of each token, even of one that has been cut short. Names of metrics are left alone.
inline std::string redact_tokens(View text) {
    std::string out;
    for (View digits; !(digits = find_token_digits(text, 16)).empty();) {
        const auto before = static_cast<std::size_t>(digits.data() - text.data());
        out.append(text.substr(0, before)).append("[redacted]");
        text.remove_prefix(before + digits.size());
    }
    return out.append(text);
}

}  // namespace ashlar::host
