// Finds tokens that were pasted in the wrong place, so that they are neither stored nor quoted. The functions are pure.
#pragma once

#include <strings.h>

#include <algorithm>
#include <string>

#include "ashlar/types.h"
#include "kit/setting_text.h"

namespace ashlar::host {

/// Every secret begins with this prefix, by which people and secret scanners can recognise it.
inline constexpr View token_prefix = "ashlar_";
inline constexpr std::size_t token_secret_digits = 64;

/// Returns the first run of at least `least` hexadecimal digits after a token's prefix, or an empty view. Case is
/// ignored, because it hides nothing.
inline View find_token_digits(View text, std::size_t least) {
    for (; text.size() >= token_prefix.size() + least; text.remove_prefix(1)) {
        if (text[token_prefix.size() - 1] != '_' ||
            ::strncasecmp(text.data(), token_prefix.data(), token_prefix.size()) != 0)
            continue;
        const View rest = text.substr(token_prefix.size());
        const View digits = rest.substr(0, rest.find_first_not_of("0123456789abcdefABCDEF"));
        if (digits.size() >= least) return digits;
    }
    return {};
}

/// Whether the text contains a token, or most of one. A name that merely ends in a UUID's 32 digits does not count.
inline bool contains_token(View text) {
    return !find_token_digits(text, 48).empty();
}

/// Whether a list of revocations, or an addition to one, has a token where its ID belongs. That includes the digits of
/// a token without their prefix, because the serial number of a certificate has at most 40 digits (RFC 5280) and the
/// CLI writes a longer one in upper case.
inline bool has_token_as_revocation(View list) {
    constexpr View kind = "serial:";
    return contains_token(list) || std::ranges::any_of(kit::comma_parts(list), [&](View entry) {
               if (entry.starts_with('+')) entry.remove_prefix(1);
               if (entry.starts_with(kind)) entry.remove_prefix(kind.size());
               return entry.size() == token_secret_digits && entry.find_first_not_of("0123456789abcdef") == View::npos;
           });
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
