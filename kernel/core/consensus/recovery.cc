#include "consensus/recovery.h"

#include <algorithm>
#include <utility>

namespace ashlar::consensus {

std::vector<NodeId> survivors_of(std::vector<NodeId> voters, const std::vector<NodeId>& dead) {
    std::erase_if(voters, [&dead](NodeId voter) { return std::ranges::find(dead, voter) != dead.end(); });
    return voters;
}

bool leaves_no_majority(const std::vector<NodeId>& voters, const std::vector<NodeId>& dead) {
    return !dead.empty() && survivors_of(voters, dead).size() * 2 <= voters.size();
}

Epoch record_recovery(const ledger::Agreed& held, std::vector<NodeId> dead, std::uint32_t leap, ledger::Agreed& next) {
    std::ranges::sort(dead);
    dead.erase(std::unique(dead.begin(), dead.end()), dead.end());
    next.recoveries.push_back({held.epoch(), survivors_of(held.voters(), dead), dead});
    next.last_table += leap;
    // Resume a paused rebalancing, because partitions lack a quorum until they have moved off the removed nodes.
    next.move.paused = false;
    const Epoch epoch{held.epoch().value + 1 + leap};
    // Stamp every token range with the new epoch, so that replicas reject the older requests of the removed nodes.
    for (port::RingSpan& span : next.move.spans) span.term = epoch;
    port::join_spans(next.move);
    return epoch;
}

std::optional<ledger::Recovery> recovery_in(const ledger::Agreed& held, View value) {
    if (ledger::epoch_in(value).value <= held.epoch().value + 1) return std::nullopt;
    auto next = ledger::decode_agreed(value);
    if (!next || next->recoveries.size() != held.recoveries.size() + 1) return std::nullopt;
    if (next->recoveries.back().after != held.epoch()) return std::nullopt;
    return std::move(next->recoveries.back());
}

bool has_split(const ledger::Agreed& held, const ledger::Agreed& offered) {
    const auto [own, other] = std::ranges::mismatch(held.recoveries, offered.recoveries);
    // If `offered` lacks a recovery from a lost majority that `held` has, the cluster has split, unless `offered`
    // simply dates from before that recovery.
    if (own != held.recoveries.end()) return other != offered.recoveries.end() || offered.epoch() > own->after;
    if (other == offered.recoveries.end() || held.epoch() <= other->after) return false;
    // `offered` has a recovery that `held` lacks, and `held` has changed since. The cluster has split only if `held`
    // has removed a node that took part in that recovery.
    return std::ranges::any_of(other->survivors, [&held](NodeId node) {
        return held.member(node) == nullptr || std::ranges::binary_search(held.move.dead, node);
    });
}

}  // namespace ashlar::consensus
