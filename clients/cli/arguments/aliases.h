// Commands, options and environment variables that were released under another name.
//
// The released name keeps working wherever the current one does, and appears neither in the help nor in completion.
// Commands declare only their current names.
#pragma once

#include <string>
#include <string_view>

namespace ashlar::cli {

struct Renamed {
    std::string_view released, current;
};

/// Only top-level commands can be listed here. tests/process/cases_aliases.py tests every row.
inline constexpr Renamed renamed[] = {
    {"errand", "job"},
    {"keys", "cert"},
    {"rights", "acl"},
    {"--ample-for", "--scale-down-after"},
    {"--anyway", "--force"},
    {"--keys", "--tls-dir"},  // `bench` has an unrelated option named --keys, which is not treated as this alias.
    {"--least", "--min-nodes"},
    {"--most", "--max-nodes"},
    {"--named-only", "--restricted"},
    {"--no-named-only", "--no-restricted"},
    {"--no-tables-named-only", "--no-tables-restricted"},
    {"--requests-a-second", "--rate-limit"},
    {"--short-for", "--scale-up-after"},
    {"--tables-named-only", "--tables-restricted"},
    {"--unnamed", "--ungranted"},
    {"ASHLAR_KEYS", "ASHLAR_TLS_DIR"},
};

/// Returns the current name for a released one, or `name` itself if it was never renamed.
inline std::string current_name(std::string_view name) {
    for (const Renamed& one : renamed)
        if (one.released == name) return std::string(one.current);
    return std::string(name);
}

/// Returns the released name for a current one, or `name` itself if it was never renamed.
inline std::string released_name(std::string_view name) {
    for (const Renamed& one : renamed)
        if (one.current == name) return std::string(one.released);
    return std::string(name);
}

/// Returns the current command-line option for a stored setting name, such as --restricted for "named-only".
inline std::string option_of_setting(std::string_view setting) {
    return current_name("--" + std::string(setting));
}

}  // namespace ashlar::cli
