// The capabilities of the plugins that were bundled up to version 0.13.0, by name.
//
// Those plugins declare only some of their capabilities, and nodes of those versions report none, so they are looked
// up here. The table never changes, because later plugins (contract revision 6 and up) declare all of theirs.
#pragma once

#include <cstdint>
#include <optional>

#include "ashlar/conflict_resolver.h"
#include "ashlar/partitioner.h"
#include "ashlar/plugin.h"
#include "ashlar/replicator.h"

namespace ashlar::kit {

/// Returns the bits of Descriptor::capabilities that are specific to the plugin's kind, or nothing if no partitioner,
/// replicator or conflict resolver of that name was bundled.
inline std::optional<std::uint64_t> released_capabilities(PluginKind kind, View name) {
    struct Released {
        PluginKind kind;
        View name;
        std::uint64_t capabilities;
    };
    static constexpr Released all[]{
        {PluginKind::partitioner, "equal_partitions", plans_by_ring | xxh3_tokens},
        {PluginKind::partitioner, "hash_ring", plans_by_ring | xxh3_tokens},
        {PluginKind::partitioner, "ordered", keeps_key_order | key_prefix_tokens},
        {PluginKind::replicator, "simple", 0},
        {PluginKind::replicator, "datacentre_aware", replicas_per_datacentre},
        {PluginKind::conflict_resolver, "dotted_version_vector", prefers_later_expiry},
        {PluginKind::conflict_resolver, "vector_clock", prefers_later_expiry | per_key_counters},
        {PluginKind::conflict_resolver, "last_write_wins", prefers_later_expiry | merges_blind_writes},
        {PluginKind::conflict_resolver, "crdt", applies_operations},
        {PluginKind::conflict_resolver, "serial", ordered_by_leader},
    };
    for (const Released& plugin : all)
        if (plugin.kind == kind && plugin.name == name) return plugin.capabilities;
    return std::nullopt;
}

/// Whether a bundled plugin of that name had the capability.
inline bool released_with(PluginKind kind, View name, std::uint64_t capability) {
    return (released_capabilities(kind, name).value_or(0) & capability) != 0;
}

}  // namespace ashlar::kit
