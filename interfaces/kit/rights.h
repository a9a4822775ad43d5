// What a user can be allowed, and which settings name those who are.
#pragma once

#include <algorithm>

#include "kit/cluster_settings.h"
#include "kit/table_settings.h"

namespace ashlar::kit {

/// Some of the bits of `right`.
using Rights = std::uint8_t;

namespace right {
inline constexpr Rights none = 0, read = 1, write = 2, status = 4, operate = 8, backup = 16, admin = 32, all = 63;
}  // namespace right

struct NamedRight {
    View name;
    Rights bit;
    Rights includes;
    View setting;  ///< the row that lists who has it, of the cluster and of a table
    Names ClusterSettings::*in_cluster;
    Names TableSettings::*in_table = nullptr;  ///< nullptr: it is a right to the cluster alone
};

inline constexpr NamedRight named_rights[] = {
    {"read", right::read, right::none, "readers", &ClusterSettings::readers, &TableSettings::readers},
    {"write", right::write, right::none, "writers", &ClusterSettings::writers, &TableSettings::writers},
    {"status", right::status, right::none, "status", &ClusterSettings::status},
    {"operate", right::operate, right::status, "operate", &ClusterSettings::operate},
    {"backup", right::backup, right::status, "backup", &ClusterSettings::backup},
    {"admin", right::admin, right::all, "administrators", &ClusterSettings::admin},
};

/// "read,write"
inline std::string rights_text(Rights rights) {
    std::string out;
    for (const NamedRight& one : named_rights)
        if ((rights & one.bit) != 0) out.append(out.empty() ? "" : ",").append(one.name);
    return out;
}

/// "ashlar table grant carts web read", as a shell takes it. `table`: empty for the cluster.
inline std::string grant_command(View user, Rights rights, View table) {
    const auto is_plain = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
               View("._-:/@").find(c) != View::npos;
    };
    std::string word(user);
    if (!std::ranges::all_of(user, is_plain)) {
        word = "'";
        for (const char c : user) word += c == '\'' ? std::string("'\\''") : std::string(1, c);
        word += "'";
    }
    return (table.empty() ? "ashlar cluster grant " : "ashlar table grant " + std::string(table) + " ") + word + " " +
           rights_text(rights);
}

}  // namespace ashlar::kit
