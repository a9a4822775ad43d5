// WritePhase sends a write to each remote data centre only once. One replica there, the relay, passes it on to the
// others, and each responds to the coordinator directly. Replicas that do not respond in time get a direct request,
// which is harmless because entries are joined.
#include <algorithm>

#include "request/coordinator/operation/silence.h"
#include "request/coordinator/write/write_phase.h"
#include "wire/codec.h"

namespace ashlar::request {

/// Returns the data centre for which a response counts. It is none if a fallback node is remote from its replica.
View WritePhase::datacentre_of(const tables::ServedTable& table, const tables::Target& target) const {
    View stands = table.placement->datacentre_of(target.node);
    if (target.owner() || table.placement->datacentre_of(target.absent) == stands) return stands;
    return {};
}

/// Returns the rings for which a response counts during rebalancing. A fallback node counts for those of its replica.
ring::Sides WritePhase::sides_of(const tables::ServedTable& table, const Operation& op, const tables::Target& target) {
    return table.placement->sides(op.token, target.owner() ? target.node : target.absent);
}

void WritePhase::write_to_others(const port::Turn& turn, Operation& op) {
    const NodeId self = context_.catalogue.self();
    const std::size_t chosen = op.asks.size();
    std::vector<std::size_t> far;
    for (std::size_t i = 0; i < chosen; ++i) {
        const NodeId node = op.asks[i].target.node;
        if (node == self) continue;
        if (context_.health.near(node, self))
            write_there(turn, op, i);
        else
            far.push_back(i);
    }
    while (!far.empty()) {
        const NodeId first = op.asks[far.front()].target.node;
        auto others = std::stable_partition(far.begin(), far.end(), [&](std::size_t place) {
            return context_.health.near(op.asks[place].target.node, first);
        });
        const std::vector<std::size_t> places(far.begin(), others);
        far.erase(far.begin(), others);
        if (places.size() > 1 && write_by_relay(turn, op, places)) continue;
        for (std::size_t place : places) write_there(turn, op, place);
    }
}

/// Returns false, and sends nothing, if no replica in that data centre is up and reachable.
bool WritePhase::write_by_relay(const port::Turn& turn, Operation& op, const std::vector<std::size_t>& places) {
    if (places.size() > wire::onward_max) return false;
    for (std::size_t place : places) {
        const tables::Target relay = op.asks[place].target;
        if (context_.health.state(relay.node) != PeerState::alive) continue;
        wire::RelayRequest ask;
        ask.write = to_message(turn, op, relay);
        for (std::size_t other : places) {
            const tables::Target& target = op.asks[other].target;
            if (other != place) ask.onward.push_back(wire::Onward{target.node, target.absent});
        }
        if (!ops_.send(turn, relay.node, ask)) continue;
        far_copies_.add();
        op.outcome.may_be_applied = true;
        for (std::size_t other : places)
            if (other != place) op.asks[other].relay = relay.node;
        return true;
    }
    return false;
}

void WritePhase::write_directly(const port::Turn& turn, Operation& op, NodeId relay) {
    const std::size_t asked = op.asks.size();
    for (std::size_t i = 0; i < asked; ++i) {
        ReplicaRequest& ask = op.asks[i];
        if (!ask.is_waiting() || ask.relay.value == 0) continue;
        const bool late = ask.sent + silent_after <= turn.now.steady;
        if (relay.value == 0 ? !late : ask.relay != relay) continue;
        ask.relay = {};
        ask.sent = turn.now.steady;
        write_there(turn, op, i);
    }
}

}  // namespace ashlar::request
