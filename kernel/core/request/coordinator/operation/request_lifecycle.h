// The calls with which the coordinator's components, such as ReadPhase, restart, answer or end an operation.
//
// Any of these calls may end the operation and free its slot, and so may any function of a component that holds a
// RequestLifecycle. After such a call, the caller must not use its reference, and must look the ID up again.
#pragma once

#include "request/coordinator/operation/operation.h"

namespace ashlar::request {

class RequestLifecycle {
public:
    /// Routes the operation to its first phase, or routes it again on the current ring.
    virtual void proceed(const port::Turn& turn, base::SlotId id) = 0;
    /// Continues after a quorum read.
    virtual void read_finished(const port::Turn& turn, Operation& op, const FoundEntry& found) = 0;
    /// Sends the reply or the error, and then calls answered().
    virtual void deliver(const port::Turn& turn, base::SlotId id, port::Reply& reply) = 0;
    virtual void refuse(const port::Turn& turn, base::SlotId id, const port::Rejection& why) = 0;
    /// Refuses an operation that has reached too few nodes, or repeats its stage if one of them was in another epoch.
    virtual void fail_round(const port::Turn& turn, Operation& op, const port::Rejection& why) = 0;
    /// Ends an operation whose client has its reply, unless it is a write that still waits for replicas.
    virtual void answered(const port::Turn& turn, base::SlotId id) = 0;
    /// Ends the operation unconditionally, and stores hints for the replicas that lack its write.
    virtual void finish(const port::Turn& turn, base::SlotId id) = 0;

protected:
    ~RequestLifecycle() = default;
};

}  // namespace ashlar::request
