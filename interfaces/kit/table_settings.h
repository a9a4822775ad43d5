// All that can be set of a table. A new setting is a member and a row here, and the place where it acts.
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
    bool operator==(const TableSettings&) const = default;
};

/// The bytes of 100 and 300 are in the order of the rows (docs/internals/disk.md).
inline constexpr Setting<TableSettings> table_settings[] = {
    {"replicas", &TableSettings::replication, 100, "Number, or per data centre: east=3,west=2. A change moves data"},
    {"resolver", &TableSettings::resolver, 100, "Conflict resolver (default: the node's)", 0, Use::fixed},
    {"engine", &TableSettings::engine, 100, "Storage engine (default: the node's)", 0, Use::fixed_local},
    {"ttl", &TableSettings::ttl, 100, "Values written from now on expire after this time: 30s, 1h30m, 7d. 0: never"},
    {"read", &TableSettings::read, 100, "Default level of reads: a name or a number"},
    {"write", &TableSettings::write, 100, "Default level of writes: a name (also any) or a number"},
    {"owners-only", &TableSettings::owners_only, 300, "Only owners count for its requests, not stand-ins"},
    {"blind-puts", &TableSettings::blind_puts, 300, "Take puts that say neither a context nor overwrite"},
    {"readers", &TableSettings::readers, 700, "Users who may read it", 256, Use::local},
    {"writers", &TableSettings::writers, 700, "Users who may change it", 256, Use::local},
    {"named-only", &TableSettings::named_only, 700, "Refuse users who were not granted it"},
    {"requests-a-second", &TableSettings::requests_a_second, 700,
     "Each node takes at most so many from its clients. 0: no limit", 10'000'000},
    {"read-only", &TableSettings::read_only, 700, "Refuse all puts and removes, as while it is copied", 0, Use::local},
    {"group-by", &TableSettings::group_by, 800, "What stands before this byte places a key: / or 0x00", 0, Use::fixed},
};

static_assert(member_count<TableSettings>() == std::size(table_settings), "a member without a row");

/// What is not said of a new table: the node that makes it fills in its defaults.
inline TableSettings unsaid_table() {
    TableSettings out;
    out.replication.replicas = 0;
    out.read = out.write = Consistency{};
    return out;
}

}  // namespace ashlar::kit
