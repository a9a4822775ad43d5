// A conflict resolver that this node has loaded, and what its capabilities mean for the tables that use it.
#pragma once

#include <cstdint>
#include <memory>

#include "ashlar/conflict_resolver.h"
#include "ashlar/plugin.h"
#include "tables/deduplicating_resolver.h"

namespace ashlar::tables {

struct LoadedResolver {
    std::shared_ptr<const DeduplicatingResolver> resolver;
    std::uint64_t capabilities = 0;
    std::uint32_t tag = 0;

    /// Whether timestamps order the writes of a key, so that a write without a context replaces what is stored.
    bool stamps_decide() const { return (capabilities & merges_blind_writes) != 0; }
    bool has_operations() const { return (capabilities & applies_operations) != 0; }
    bool takes_touches() const { return (capabilities & prefers_later_expiry) != 0; }
    bool is_serial() const { return (capabilities & ordered_by_leader) != 0; }
    /// Whether the resolver numbers the versions of each key itself. Only a replica that has the key can then write it.
    bool counts_per_key() const { return (capabilities & per_key_counters) != 0; }
    /// A resolver that counts per key would start again from 1 for a purged key, and an old context would then cover
    /// new versions.
    bool allows_purging() const { return !counts_per_key(); }

    /// Whether a put of this value is an operation, which the resolver applies to the stored value.
    bool is_operation(View value) const {
        if (!has_operations()) return false;
        Change blind;
        blind.value = value;
        return resolver->needs_held(blind);
    }
};

}  // namespace ashlar::tables
