// Sends *early copies* of writes to the nodes that will become replicas of their keys, during rebalancing.
//
// Without them, a future replica would miss every write that is made while it receives a partition, and anti-entropy
// would have to search the whole partition for those writes. A copy only saves that work: it gets no response, counts
// towards no quorum and leaves no hint. The comparison in the joint stage remains the proof that the new replicas have
// everything, so a copy may be dropped at any point. ReplicaServer stores the copies. Event loop only.
#pragma once

#include <span>

#include "ashlar/host.h"
#include "request/coordinator/operation/coordinator_context.h"
#include "request/coordinator/operation/operation.h"

namespace ashlar::request {

class EarlyCopies {
public:
    EarlyCopies(const CoordinatorContext& context, Meter& meter);

    /// Sends the entry of a write that has just been sent to its replicas.
    void send(const port::Turn& turn, const Operation& op);

private:
    bool can_take_copies(NodeId node) const;
    /// Sends one message to the first of `nodes`, which passes it on to the others.
    void send_through_first(const port::Turn& turn, const wire::WriteRequest& copy, std::span<const NodeId> nodes);

    const CoordinatorContext& context_;
    Meter::Counter& sent_;
    Meter::Counter& skipped_;
};

}  // namespace ashlar::request
