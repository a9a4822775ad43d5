// Caches the order in which to ask each partition's replicas, until a node's health changes. Event loop only.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <vector>

#include "tables/replica_selection.h"

namespace ashlar::tables {

/// The cache serves the preference lists of one placement, which must outlive it.
class ReplicaOrders {
public:
    /// Clears the cache if Members::changes() differs, because a node's state or data centre may have changed.
    void as_of(std::uint64_t changes) {
        if (changes != changes_) orders_.clear();
        changes_ = changes;
    }
    /// Returns the result of choose_readers(). It is valid until as_of() sees a change.
    const std::vector<Target>& readers(const Walk& walk, NodeId self, const Health& health, bool sloppy) {
        std::vector<Target>& out = orders_[&walk][sloppy ? 1 : 0];
        if (out.empty()) choose_readers(walk, self, health, sloppy, out);
        return out;
    }
    /// Returns the result of choose_writers(). It is valid until as_of() sees a change.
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
