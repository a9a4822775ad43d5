// The part of Machine that checks the gossip of large clusters, and injects bugs into it and into tombstone purging.
#include <algorithm>

#include "machine.h"
#include "node/interfaces.h"

namespace ashlar::sim {

bool Machine::has_discovered(const Machine& other) const {
    return up() && node_->peers().members.entry(other.node_id()) != nullptr;
}

void Machine::audit_gossip(bool ends_turn) {
    if (!seat_.gossips_large) return;
    const member::Members& members = node_->peers().members;
    GossipAudit& audit = seat_.network->gossip_audit();
    audit.record(members.self());
    if (!ends_turn || stopping()) return;
    if (const auto problem = audit.check(members, agenda_.now())) reports_.complain(*problem);
}

void Machine::bend_gossip(wire::Message& message) {
    auto* digest = std::get_if<wire::GossipDigest>(&message);
    auto* delta = std::get_if<wire::GossipDelta>(&message);
    if (digest != nullptr && recipe_.sabotage == Sabotage::revive_by_old_mark) {
        const member::Members& members = node_->peers().members;
        for (wire::HeartbeatMark& mark : digest->heartbeats)
            if (members.state(mark.node) == PeerState::down && members.entry(mark.node) != nullptr)
                mark.heartbeat = std::max(mark.heartbeat, members.heartbeat(mark.node) + 1);
    }
    if (delta != nullptr && recipe_.sabotage == Sabotage::keep_withdrawn_accusation) {
        for (wire::RosterEntry& entry : delta->entries)
            if (const auto* held = node_->peers().members.entry(entry.node); held != nullptr && entry.accuses.empty())
                entry.accuses = held->accuses;
    }
    auto* response = std::get_if<wire::ClearResponse>(&message);
    if (response != nullptr && recipe_.sabotage == Sabotage::leave_out_member && !response->withheld_by.empty())
        *response = wire::ClearResponse{response->ref, {}, wall(), {}};
    auto* request = std::get_if<wire::ClearRequest>(&message);
    if (request != nullptr && recipe_.sabotage == Sabotage::clear_in_other_ring) request->epoch = node_->ring().epoch;
}

}  // namespace ashlar::sim
