// Acts on operations when the expected responses do not come: at deadlines, for slow replicas, for lost connections,
// and when the ring changes under a request.
#pragma once

#include "request/coordinator/client_calls.h"
#include "request/coordinator/operation/silence.h"
#include "request/coordinator/plan/plan_phase.h"
#include "request/coordinator/read/read_phase.h"
#include "request/scan/coordinator/scan_coordinator.h"

namespace ashlar::request {

class Supervisor {
public:
    /// The coordinator's components in which an operation can be waiting.
    struct Parts {
        ReadPhase& reads;
        PlanPhase& plans;
        WritePhase& writes;
        ScanCoordinator& scans;
        Forwarder& forwarder;
    };

    Supervisor(const CoordinatorContext& context, Operations& ops, RequestLifecycle& lifecycle, Parts parts,
               Meter& meter);

    /// Handles an operation whose timer, which Operations::park() has set, is due.
    void look_at(const port::Turn& turn, base::SlotId id);
    /// Fails the unanswered requests to a peer whose connection broke. `protocol` serves serial tables, or is null.
    void lost(const port::Turn& turn, NodeId peer, TableProtocol* protocol);
    /// Restarts each read and write whose partition has new replicas or has entered another stage of rebalancing. The
    /// responses so far are discarded, because they belong to a quorum of the previous replica set.
    void ring_changed(const port::Turn& turn);
    /// Sends the write that holds the lock on this key to the back of the queue, if its read is stuck on nodes that
    /// seem to be gone. The other writes may not need those nodes.
    void unblock_key(const port::Turn& turn, const Operation& of_key);
    /// Reports the replicas that an ending operation still waits for to the latency tracker and the failure detector.
    void report_unanswered(const port::Turn& turn, const Operation& op);

private:
    void speculate(const port::Turn& turn, Operation& op);
    void pass_by_silent(const port::Turn& turn, Operation& op, ReplicaRequest& ask);
    void repeat_stage(const port::Turn& turn, base::SlotId was);

    const CoordinatorContext& context_;
    Operations& ops_;
    RequestLifecycle& lifecycle_;
    Parts parts_;
    UnansweredNodes unanswered_;
    Meter::Counter& timeouts_;
    Meter::Counter& speculations_;
};

}  // namespace ashlar::request
