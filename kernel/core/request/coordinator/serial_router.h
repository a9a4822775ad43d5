// Takes a client's request for a key of a serial table to the key's leader, and sees it through.
//
// The leader is the first owner that is up and not silent. If it cannot lead, the next one is asked. A write that may
// have reached a leader goes on as a repeat of its request id, so it is made once. Part of the coordinator. Loop only.
#pragma once

#include "request/coordinator/operations.h"
#include "request/coordinator/request_lifecycle.h"
#include "request/serial/serial_leader.h"

namespace ashlar::request {

/// Checks what a request asks of a serial table, or that only such a table can do.
Result<void> admit_serial(const tables::ServedTable& table, const port::Request& request);

class SerialRouter {
public:
    SerialRouter(const AdmissionContext& context, Operations& ops, RequestLifecycle& lifecycle, SerialLeader& leader,
                 SilentNodes& silent, std::uint64_t life)
        : context_(context), ops_(ops), lifecycle_(lifecycle), leader_(leader), silent_(silent), life_(life) {}

    // Each of these may end the request: look it up again afterwards.

    /// Begins it, or goes on after a pause or the leader's silence.
    void route(const port::Turn& turn, base::SlotId id);
    void hear(const port::Turn& turn, NodeId from, const wire::SerialResponse& response);
    /// The link to the leader that was asked broke.
    void lost(const port::Turn& turn, base::SlotId id);

private:
    NodeId choose(const port::Turn& turn, const Operation& op, const tables::ServedTable& table) const;
    Result<wire::SerialRequest> request_of(const port::Turn& turn, const Operation& op) const;
    void pause(const port::Turn& turn, Operation& op);
    void reply(const port::Turn& turn, base::SlotId id, const wire::SerialResponse& response);
    std::uint64_t draw();

    const AdmissionContext& context_;
    Operations& ops_;
    RequestLifecycle& lifecycle_;
    SerialLeader& leader_;
    SilentNodes& silent_;
    std::uint64_t life_;  ///< drawn at each start
    std::uint64_t draws_ = 0;
    Bytes causal_, context_bytes_;  ///< memory for replies
};

}  // namespace ashlar::request
