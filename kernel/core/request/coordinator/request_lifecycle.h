// How scans, forwarding and serial tables hand a request back to the coordinator, which answers the client.
#pragma once

#include "port/request.h"
#include "port/turn.h"
#include "request/coordinator/operation.h"

namespace ashlar::request {

/// Each of these may end the request: look it up again afterwards.
class RequestLifecycle {
public:
    /// Begins it, or begins it again on the present ring.
    virtual void proceed(const port::Turn& turn, base::SlotId id) = 0;
    virtual void deliver(const port::Turn& turn, base::SlotId id, port::Reply& reply) = 0;
    virtual void refuse(const port::Turn& turn, base::SlotId id, const Error& error) = 0;
    /// The client has its reply.
    virtual void answered(const port::Turn& turn, base::SlotId id) = 0;
    /// Nobody waits for it any more.
    virtual void finish(const port::Turn& turn, base::SlotId id) = 0;

protected:
    ~RequestLifecycle() = default;
};

}  // namespace ashlar::request
