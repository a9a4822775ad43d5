// What counts towards a table's quota, and how much of its quota each table uses.
//
// A table's usage is the size of one copy of its live data in the whole cluster. A module measures it (server/quota).
// The node that creates a version rejects it if the table is full and the version would make its key larger. Replicas,
// hints, repair and rebalancing only copy versions, so no quota applies to them. Event loop only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "ashlar/host.h"
#include "port/request.h"

namespace ashlar::tables {

/// The fixed charge for the metadata that is stored with each value.
inline constexpr std::uint64_t value_overhead_bytes = 64;

/// Returns the bytes that one live value counts towards the quota, excluding its key.
inline std::uint64_t counted_bytes(View value) {
    return value.size() + value_overhead_bytes;
}
/// Returns the bytes that an entry's values count towards the quota. Tombstones and expired values count as 0.
std::uint64_t counted_bytes_in(View entry, WallTime now);

class TableUsage {
public:
    /// Returns no value if the table has no quota, or has not been measured yet.
    std::optional<std::uint64_t> of(TableId table) const;
    void set(TableId table, std::uint64_t bytes) { bytes_[table] = bytes; }
    void forget(TableId table) { bytes_.erase(table); }

    /// Whether the table has reached its quota. A mirror target never has, as it must hold whatever its source holds.
    bool is_full(const port::Table& table) const {
        return table.quota_bytes != 0 && !table.mirror_target && of(table.id).value_or(0) >= table.quota_bytes;
    }
    /// The error for a write that would add data to a full table.
    Error refusal(const port::Table& table) const;

private:
    std::map<TableId, std::uint64_t> bytes_;
};

/// The counter of the writes that were rejected with TableUsage::refusal().
Meter::Counter& quota_rejections(Meter& meter);

}  // namespace ashlar::tables
