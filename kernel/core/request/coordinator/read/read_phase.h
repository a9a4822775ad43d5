// Reads a key from a quorum, for a get or before a write, and passes the result to RequestLifecycle::read_finished().
#pragma once

#include "request/coordinator/operation/request_lifecycle.h"
#include "request/coordinator/read/quorum_read.h"

namespace ashlar::request {

class ReadPhase {
public:
    ReadPhase(const CoordinatorContext& context, Operations& ops, RequestLifecycle& lifecycle, LocalReplica& replica,
              Meter& meter)
        : context_(context), ops_(ops), lifecycle_(lifecycle), replicas_(context, ops, replica, meter) {}

    void begin(const port::Turn& turn, Operation& op);
    /// Asks more replicas if the quorum needs them, and finishes the read once it is complete.
    void advance(const port::Turn& turn, Operation& op);
    void hear(const port::Turn& turn, NodeId from, const wire::ReadResponse& answer);
    /// Counts a replica's response, unless none is expected from that replica.
    void count_response(const port::Turn& turn, Operation& op, NodeId from, const LocalReadResult& answer);
    /// Asks one more replica because another one is slow.
    void speculate(const port::Turn& turn, Operation& op, const tables::Target& target);
    /// Continues the read without a replica that has been silent for too long.
    void pass_by(const port::Turn& turn, Operation& op, ReplicaRequest& silent);
    /// Performs read repair: sends the entry that was read to every replica whose response was stale.
    void repair_replicas(const port::Turn& turn, Operation& op, const FoundEntry& found) {
        replicas_.repair_replicas(turn, op, found.bytes, found.has_value());
    }

private:
    void complete(const port::Turn& turn, Operation& op, View entry, bool is_own);

    const CoordinatorContext& context_;
    Operations& ops_;
    RequestLifecycle& lifecycle_;
    QuorumRead replicas_;
    Reading reading_;
};

}  // namespace ashlar::request
