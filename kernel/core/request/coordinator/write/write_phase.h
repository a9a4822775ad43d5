// Writes an entry to the replicas, and answers the client as soon as the quorum has succeeded or cannot succeed.
#pragma once

#include "request/coordinator/forward/forwarder.h"
#include "request/coordinator/reply/replies.h"
#include "request/coordinator/write/quorum_write.h"

namespace ashlar::request {

class WritePhase {
public:
    WritePhase(const CoordinatorContext& context, Operations& ops, RequestLifecycle& lifecycle, QuorumWrite& replicas,
               Forwarder& forwarder, Replies& replies)
        : context_(context),
          ops_(ops),
          lifecycle_(lifecycle),
          replicas_(replicas),
          forwarder_(forwarder),
          replies_(replies) {}

    /// If `entry` was built on this node's stored one, `built_on` is the engine's sequence number at that lookup.
    void begin(const port::Turn& turn, Operation& op, View entry, Sequence built_on = 0);
    /// Begins again on the current ring. Returns false if the operation has kept no copy of its entry.
    bool repeat(const port::Turn& turn, Operation& op);
    /// Like begin(), when this node is the only replica and has already applied the write as engine `sequence`.
    void confirm(const port::Turn& turn, Operation& op, Sequence sequence);
    void hear(const port::Turn& turn, NodeId from, const wire::WriteResponse& answer);
    /// Counts a replica's response, unless none is expected from that replica.
    void count_response(const port::Turn& turn, Operation& op, NodeId from, const LocalWriteResult& answer);
    /// Continues a write that has waited for room in a send queue.
    void send_unsent(const port::Turn& turn, Operation& op);
    /// Sends the write directly to the replicas that have not responded through their relay in time.
    void bypass_relays(const port::Turn& turn, Operation& op);
    /// Sends the write to a fallback node as well, because a node that the quorum is waiting for is silent.
    void pass_by(const port::Turn& turn, Operation& op, const ReplicaRequest& silent);

private:
    void conclude(const port::Turn& turn, Operation& op);

    const CoordinatorContext& context_;
    Operations& ops_;
    RequestLifecycle& lifecycle_;
    QuorumWrite& replicas_;
    Forwarder& forwarder_;
    Replies& replies_;
};

}  // namespace ashlar::request
