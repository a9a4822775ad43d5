// Caches the order in which to ask each partition's replicas, until a node's health changes. Event loop only.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <vector>

#include "tables/replica_selection.h"

namespace ashlar::tables {

/// It is keyed by the addresses of one Placement's preference lists, so that Placement must outlive the cache.
class ReplicaOrders {
public:
    /// Clears the cache if the counter Members::changes() has moved, as a node's state or data centre may have changed.
    void as_of(std::uint64_t changes) {
        if (changes != changes_) orders_.clear();
        changes_ = changes;
    }
    /// Returns the result of choose_readers(), which is valid until as_of() clears the cache.
    const std::vector<Target>& readers(const Walk& walk, NodeId self, const Health& health, bool sloppy) {
        std::vector<Target>& out = orders_[&walk][sloppy ? 1 : 0];
        if (out.empty()) choose_readers(walk, self, health, sloppy, out);
        return out;
    }
    /// Returns the result of choose_writers(), which is valid until as_of() clears the cache.
    const std::vector<Target>& writers(const Walk& walk, NodeId self, const Health& health) {
        std::vector<Target>& out = orders_[&walk][2];
        if (out.empty()) choose_writers(walk, self, health, out);
        return out;
    }

private:
    std::map<const Walk*, std::array<std::vector<Target>, 3>> orders_;
    std::uint64_t changes_ = 0;
};

}  // namespace ashlar::tables
