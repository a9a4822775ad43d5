// Whom to ask for each partition, best first, kept until the health of a node changes. Loop only.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <vector>

#include "tables/replica_selection.h"

namespace ashlar::tables {

/// For preference lists of one placement, which outlives it.
class ReplicaOrders {
public:
    /// Another number means that the state or the data centre of a node may have changed (Members::changes).
    void as_of(std::uint64_t changes) {
        if (changes != changes_) orders_.clear();
        changes_ = changes;
    }
    /// As choose_readers(). Valid until as_of() sees a change, as is the other.
    const std::vector<Target>& readers(const Walk& walk, NodeId self, const Health& health, bool sloppy) {
        std::vector<Target>& out = orders_[&walk][sloppy ? 1 : 0];
        if (out.empty()) choose_readers(walk, self, health, sloppy, out);
        return out;
    }
    /// As choose_writers().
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
