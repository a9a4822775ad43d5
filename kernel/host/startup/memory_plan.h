// The memory plan: one table of the pools into which a node's memory is divided. The defaults of a small node, the
// memory check at startup and the figures that an operator sees all come from this table.
//
// Whatever can hold a large amount of memory needs a row in it. A node that has too little memory is killed under load,
// when it is needed most.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "host/config/config.h"
#include "host/startup/memory_limit.h"

namespace ashlar::host {

struct MemoryPlan {
    struct Pool {
        std::string name;
        std::string setting;  ///< The setting that sizes the pool, or empty if there is none.
        std::uint64_t bytes = 0;
    };
    MemoryLimit limit;
    std::vector<Pool> pools;
    // The members of port::Limits that are not settings.
    std::uint64_t large_bytes = 0, request_id_bytes = 0;
    /// Whether the entries are so large, compared with the memory, that the holes they leave in the C library's heaps
    /// could exhaust it. No pool provides for such holes, so the node must then return freed memory promptly.
    bool is_tight = false;
    /// What the operator can do if the pools do not fit, such as "lower limits.buffer_bytes". It is empty if they fit,
    /// or if only more memory helps.
    std::string remedy{};
};

/// Lowers the settings that are at their defaults until the pools fit into `limit`, and returns the resulting plan.
/// The pools may still not fit if the operator's own settings need too much, or if the memory is below 256 MiB.
MemoryPlan fit_memory(Config& config, const ConfigSchema& schema, const MemoryLimit& limit, bool clustered);

/// Returns the pools of a node that was started with the plan `started`, and whose settings have since been reloaded.
MemoryPlan plan_in_effect(const Config& config, const MemoryPlan& started, const MemoryLimit& limit, bool clustered);

/// Returns the sum of all pools.
std::uint64_t memory_needed(const MemoryPlan& plan);

/// The memory check. Returns a warning, or an empty string if there is enough memory.
std::string memory_note(const MemoryPlan& plan);

/// Returns the plan as a table for the operator.
std::string memory_table(const MemoryPlan& plan);

}  // namespace ashlar::host
