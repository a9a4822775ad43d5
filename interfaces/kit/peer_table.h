// A map from a node to a failure detector's record of it, stored as a sorted array.
//
// In a large cluster a detector looks up most peers every second, in ascending order. find() therefore tries the rows
// just after its last result before it does a full search. Adding or removing a peer takes linear time and invalidates
// all iterators. Use the table only on the event loop.
#pragma once

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::kit {

template <class Peer>
class PeerTable {
public:
    using Row = std::pair<NodeId, Peer>;

    Row* begin() { return rows_.data(); }
    Row* end() { return rows_.data() + rows_.size(); }
    const Row* begin() const { return rows_.data(); }
    const Row* end() const { return rows_.data() + rows_.size(); }
    std::size_t size() const { return rows_.size(); }

    /// Returns end() if the node is not in the table.
    Row* find(NodeId node) { return begin() + index_of(node); }
    const Row* find(NodeId node) const { return begin() + index_of(node); }

    void insert_or_assign(NodeId node, Peer peer) {
        const std::size_t place = place_of(node);
        if (place < size() && nodes_[place] == node) {
            rows_[place].second = std::move(peer);
            return;
        }
        nodes_.insert(nodes_.begin() + static_cast<std::ptrdiff_t>(place), node);
        rows_.emplace(rows_.begin() + static_cast<std::ptrdiff_t>(place), node, std::move(peer));
    }
    /// Returns whether the node was in the table.
    bool erase(NodeId node) {
        const std::size_t index = index_of(node);
        if (index == size()) return false;
        nodes_.erase(nodes_.begin() + static_cast<std::ptrdiff_t>(index));
        rows_.erase(rows_.begin() + static_cast<std::ptrdiff_t>(index));
        return true;
    }

private:
    static constexpr std::size_t look_ahead = 16;

    std::size_t place_of(NodeId node) const {
        return static_cast<std::size_t>(std::lower_bound(nodes_.begin(), nodes_.end(), node) - nodes_.begin());
    }
    std::size_t index_of(NodeId node) const {
        const std::size_t count = nodes_.size(), near_end = std::min(last_found_ + look_ahead, count);
        for (std::size_t index = last_found_; index < near_end; ++index)
            if (nodes_[index].value == node.value) return last_found_ = index;
        const std::size_t place = place_of(node);
        return place < count && nodes_[place] == node ? last_found_ = place : count;
    }

    std::vector<NodeId> nodes_;  ///< A copy of the node IDs in `rows_`, so that a search touches little memory.
    std::vector<Row> rows_;
    mutable std::size_t last_found_ = 0;
};

}  // namespace ashlar::kit
