// The options that the subcommands of `ashlar cert` share.
#pragma once

#include "arguments/verb.h"

namespace ashlar::cli::keys {

inline void folder_option(Verb& verb, std::string& directory) {
    verb.option("--dir", &directory, "Directory that contains the CA").shows_default().offers(Offers::files);
}

inline void days_option(Verb& verb, int& days,
                        const std::string& usual = "365, or the previous validity when renewing") {
    constexpr int days_max = 3650;
    verb.number("--days", days, "Days for which the certificate is valid (default: " + usual + ")", 1, days_max);
}

}  // namespace ashlar::cli::keys
