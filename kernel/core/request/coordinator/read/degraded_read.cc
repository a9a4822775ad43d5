#include "request/coordinator/read/degraded_read.h"

#include <algorithm>

namespace ashlar::request {
namespace {

bool is_substitute(const Operation& op, const ReplicaRequest& ask, Substitutes which) {
    // A replica that was down recently has complete data, and Operations::count_returned() decides when it counts.
    if (!op.reading.has_substitutes || ask.state != ReplicaRequest::State::lacks || ask.returned) return false;
    return which == Substitutes::all || (!ask.target.owner() && ask.hash != 0);
}

bool is_key_known(const port::Turn& turn, const Operation& op, const tables::ServedTable& table) {
    const auto is_complete_replica = [](const ReplicaRequest& ask) {
        return ask.state == ReplicaRequest::State::yes || ask.returned;
    };
    if (std::ranges::any_of(op.asks, is_complete_replica)) return true;
    if (table.resolver.has_operations() || op.gathered.empty()) return false;
    Reading reading;
    return table.resolver.resolver->read(op.gathered, op.target->expiry_time(turn.now), reading) && reading.values > 0;
}

}  // namespace

Quorum with_substitutes(const Operation& op, const tables::ServedTable& table, Substitutes which) {
    Quorum quorum = op.quorum;
    for (const ReplicaRequest& ask : op.asks)
        if (is_substitute(op, ask, which))
            quorum.admit(Quorum::Answer{true, ask.target.owner(), false, false,
                                        table.placement->datacentre_of(ask.target.node), ask.sides});
    return quorum;
}

bool accept_degraded(const port::Turn& turn, Operation& op, const tables::ServedTable& table, Substitutes which) {
    Quorum quorum = with_substitutes(op, table, which);
    if (!quorum.enough() || !is_key_known(turn, op, table)) return false;
    op.quorum = std::move(quorum);
    op.outcome.is_degraded = true;
    return true;
}

Error no_replica_knows(const tables::ServedTable& table) {
    return fail(
        Code::unavailable,
        table.resolver.has_operations()
            ? "no replica with complete data for the key is reachable, and other nodes hold only part of a CRDT"
            : "no replica with complete data for the key is reachable, and no fallback node has a value for it");
}

}  // namespace ashlar::request
