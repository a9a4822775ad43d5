#include "availability_rule.h"

#include <algorithm>
#include <vector>

namespace ashlar::sim {
namespace {

bool counts_for(const Need& need, const ReachableNode& node) {
    return need.datacentre.empty() || need.datacentre == node.datacentre;
}

}  // namespace

bool can_write(std::span<const ReachableNode> nodes, const ring::Needs& needs, bool is_strict) {
    // A fallback node takes the place of one replica, so it is not relied on for a second group.
    std::vector<bool> is_taken(nodes.size());
    for (std::size_t group = 0; group < needs.groups.size(); ++group) {
        const Need& need = needs.groups[group];
        auto found = std::ranges::count_if(nodes, [&](const ReachableNode& node) {
            return counts_for(need, node) && (node.replica_in & needs.side(group)) != 0;
        });
        for (std::size_t i = 0; i < nodes.size() && found < need.count && (!is_strict || need.hints_count); ++i) {
            if (nodes[i].replica_in != 0 || !nodes[i].takes_hints || is_taken[i] || !counts_for(need, nodes[i]))
                continue;
            is_taken[i] = true;
            ++found;
        }
        if (found < need.count) return false;
    }
    return true;
}

bool can_read(std::span<const ReachableNode> nodes, const ring::Needs& needs, bool is_strict) {
    bool is_key_known = false;
    for (const Need& need : needs.groups) {
        std::uint32_t found = 0;
        for (const ReachableNode& node : nodes) {
            if (!counts_for(need, node) || (is_strict && !node.is_complete)) continue;
            ++found;
            is_key_known = is_key_known || node.is_complete || node.has_value;
        }
        if (found < need.count) return false;
    }
    return is_key_known;
}

}  // namespace ashlar::sim
