// The cluster-wide settings, on which all members agree. To add a setting, add a member and a row here, and enforce it
// where it applies.
#pragma once

#include <iterator>

#include "kit/setting.h"

namespace ashlar::kit {

struct ClusterSettings {
    Names readers;
    Names writers;
    Names status;
    Names operate;
    Names backup;
    Names admin;
    bool named_only = false;
    bool tables_named_only = false;
    Names revoked;  ///< The revoked certificates (kit/revocation.h).
    Names tokens;   ///< The bearer tokens of the HTTP API (server/tokens/token_entry.h).
    bool operator==(const ClusterSettings&) const = default;
};

inline constexpr Setting<ClusterSettings> cluster_settings[] = {
    {"readers", &ClusterSettings::readers, 700, "Users who may read all tables", 1024},
    {"writers", &ClusterSettings::writers, 700, "Users who may write to all tables", 1024},
    {"status", &ClusterSettings::status, 700, "Users who may view status, metrics, permissions and the change history",
     1024},
    {"operate", &ClusterSettings::operate, 700, "Users who may add and remove nodes and start repairs", 1024},
    {"backup", &ClusterSettings::backup, 700, "Users who may create backups, which exposes all values to them", 1024},
    {"administrators", &ClusterSettings::admin, 700, "Users who have all permissions", 1024},
    {"named-only", &ClusterSettings::named_only, 700, "Require a grant for administration and monitoring"},
    {"tables-named-only", &ClusterSettings::tables_named_only, 700,
     "Require a grant to read or write any table, including tables created later"},
    {"revoked", &ClusterSettings::revoked, 700, "Revoked certificates, each as serial:HEX or name:USER", 4096},
    {"tokens", &ClusterSettings::tokens, 1500, "Bearer tokens, each as HASH:EXPIRY:USER", 1024, Use::managed},
};

static_assert(member_count<ClusterSettings>() == std::size(cluster_settings), "a member without a row");

}  // namespace ashlar::kit
