// The permissions that a user can be granted, and the settings that list the users who have each one.
#pragma once

#include <algorithm>

#include "kit/cluster_settings.h"
#include "kit/table_settings.h"

namespace ashlar::kit {

/// A set of permissions, made of the bits in the namespace `right`.
using Rights = std::uint8_t;

namespace right {
inline constexpr Rights none = 0, read = 1, write = 2, status = 4, operate = 8, backup = 16, admin = 32, all = 63;
}  // namespace right

struct NamedRight {
    View name;
    Rights bit;
    Rights includes;
    View setting;  ///< The name of the cluster or table setting that lists the users with this permission.
    Names ClusterSettings::*in_cluster;
    Names TableSettings::*in_table = nullptr;  ///< nullptr if the permission applies only to the cluster.
};

inline constexpr NamedRight named_rights[] = {
    {"read", right::read, right::none, "readers", &ClusterSettings::readers, &TableSettings::readers},
    {"write", right::write, right::none, "writers", &ClusterSettings::writers, &TableSettings::writers},
    {"status", right::status, right::none, "status", &ClusterSettings::status},
    {"operate", right::operate, right::status, "operate", &ClusterSettings::operate},
    {"backup", right::backup, right::status, "backup", &ClusterSettings::backup},
    {"admin", right::admin, right::all, "administrators", &ClusterSettings::admin},
};

/// Formats a set of permissions, for example as "read,write".
inline std::string rights_text(Rights rights) {
    std::string out;
    for (const NamedRight& one : named_rights)
        if ((rights & one.bit) != 0) out.append(out.empty() ? "" : ",").append(one.name);
    return out;
}

/// Returns the shell command that grants the permissions, such as "ashlar table grant carts web read". `table` is empty
/// for a grant on the cluster.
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
