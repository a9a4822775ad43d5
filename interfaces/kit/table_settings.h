// The settings of a table. To add a setting, add a member and a row here, and enforce it where it applies.
#pragma once

#include <iterator>

#include "kit/setting.h"

namespace ashlar::kit {

struct TableSettings {
    Replication replication;
    std::string resolver;
    std::string engine;
    Duration ttl{0};
    Consistency read{Level::quorum, 0};
    Consistency write{Level::quorum, 0};
    bool owners_only = false;
    bool blind_puts = true;
    Names readers;
    Names writers;
    bool named_only = false;
    std::uint32_t requests_a_second = 0;
    bool read_only = false;
    std::string group_by;
    ByteCount quota_bytes = 0;
    bool deletion_protection = false;
    std::uint32_t slow_ms = 10;
    Duration changes{0};
    bool mirror_target = false;
    bool promoted = false;
    std::uint32_t mirror_term = 0;
    std::uint32_t mirror_lost_nodes = 0;
    bool operator==(const TableSettings&) const = default;
};

/// Do not reorder these rows: metadata formats 100 and 300 store the settings in this order (docs/internals/disk.md).
inline constexpr Setting<TableSettings> table_settings[] = {
    {"replicas", &TableSettings::replication, 100,
     "Replication factor: a number, or one per data centre (east=3,west=2). Changing it moves data"},
    {"resolver", &TableSettings::resolver, 100,
     "Conflict resolver, such as serial or crdt (default: the node's resolver)", 0, Use::fixed},
    {"engine", &TableSettings::engine, 100, "Ignored: each node has one storage engine for all tables", 0,
     Use::obsolete},
    {"ttl", &TableSettings::ttl, 100, "Default TTL for future writes, such as 30s, 1h30m or 7d; 0 disables expiry"},
    {"read", &TableSettings::read, 100, "Default consistency level for reads: a name or a number of replicas"},
    {"write", &TableSettings::write, 100, "Default consistency level for writes: a name or a number of replicas"},
    {"owners-only", &TableSettings::owners_only, 300, "Use a strict quorum by default, without fallback nodes"},
    {"blind-puts", &TableSettings::blind_puts, 300,
     "Accept puts that have no causal context and do not ask to overwrite"},
    {"readers", &TableSettings::readers, 700, "Users who may read the table", 256, Use::local},
    {"writers", &TableSettings::writers, 700, "Users who may write to the table", 256, Use::local},
    {"named-only", &TableSettings::named_only, 700, "Require a grant to read or write the table"},
    {"requests-a-second", &TableSettings::requests_a_second, 700,
     "Maximum client requests per second that each node accepts for the table; 0 means no limit", 10'000'000},
    {"read-only", &TableSettings::read_only, 700, "Reject all writes, for example while the table is being copied", 0,
     Use::local},
    {"group-by", &TableSettings::group_by, 800,
     "Separator byte for key groups, such as / or 0x00; the part of a key before it is the partition key", 0,
     Use::fixed},
    {"quota-bytes", &TableSettings::quota_bytes, 1000,
     "Maximum size of the table's keys and values, such as 20GiB, not counting replicas; 0 means no limit"},
    {"deletion-protection", &TableSettings::deletion_protection, 1000, "Refuse to drop the table"},
    {"slow-ms", &TableSettings::slow_ms, 1000,
     "Latency in milliseconds above which `ashlar slow` lists a request; 0 lists none", 3'600'000},
    {"changes", &TableSettings::changes, 1100,
     "How long the change feed remembers which keys have changed, such as 24h; 0 switches the feed off"},
    {"mirror-target", &TableSettings::mirror_target, 1200,
     "Accept writes only from a mirror; set by the mirror and by `ashlar table demote`", 0, Use::local},
    {"promoted", &TableSettings::promoted, 1200, "Refuse all mirrors; set by `ashlar table promote`", 0, Use::local},
    {"mirror-term", &TableSettings::mirror_term, 1200, "The epoch in which the table was last promoted", INT32_MAX,
     Use::derived},
    {"mirror-lost-nodes", &TableSettings::mirror_lost_nodes, 1200,
     "The number of nodes that were lost while the table was a mirror target", INT32_MAX, Use::derived},
};

/// The serial table in which mirrors keep their locks and progress. Each key is the name of a target table followed by
/// the mirror's share of it, as in "carts/3/8" for the third of eight token ranges.
inline constexpr View mirror_records_table = "ashlar-mirrors";

static_assert(member_count<TableSettings>() == std::size(table_settings), "a member without a row");

/// Returns table settings in which nothing is specified. The node that creates the table replaces these placeholder
/// values with its own defaults.
inline TableSettings unsaid_table() {
    TableSettings out;
    out.replication.replicas = 0;
    out.read = out.write = Consistency{};
    return out;
}

}  // namespace ashlar::kit
