#include "server/planning/rebuild_estimates.h"

#include <utility>

#include "balance/ring_mover.h"
#include "kit/joined.h"
#include "kit/quantity.h"
#include "kit/text.h"

namespace ashlar::server {

void RebuildEstimates::observe(Instant now) {
    if (now < due_) return;
    due_ = now + seconds(2);
    std::map<NodeId, MoveEstimate> before = std::exchange(estimates_, {});
    for (const Member& member : ring_members()) {
        const wire::RosterEntry* entry = members_.entry(member.node);
        if (entry == nullptr || entry->refilling_milli == 0 || members_.state(member.node) == PeerState::down) continue;
        MoveEstimate& estimate = estimates_[member.node] = std::move(before[member.node]);
        if (balance::cannot_receive(*entry)) estimate.reset();
        estimate.observe(now, member.node, entry->refilling_milli);
    }
}

std::vector<std::string> RebuildEstimates::describe(Instant now) const {
    std::vector<std::string> out;
    for (const auto& [node, estimate] : estimates_)
        out.push_back(kit::text(name_of(node), " is being rebuilt, ", outlook(estimate, now)));
    return out;
}

/// A rebuild cannot finish until all other replicas are up, so there is no estimate while a member is down.
std::string RebuildEstimates::outlook(const MoveEstimate& estimate, Instant now) const {
    std::vector<std::string> down;
    for (const Member& member : ring_members())
        if (members_.state(member.node) == PeerState::down) down.push_back(name_of(member.node));
    if (!down.empty()) return "and may need these nodes that are down: " + kit::joined(down);
    const auto left = static_cast<std::int64_t>(estimate.seconds_left(now));
    if (left == 0) return "and no progress has been measured yet";
    return "which will take about " + kit::approximate_seconds(left) + " more";
}

}  // namespace ashlar::server
