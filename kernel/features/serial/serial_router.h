// Sends a request for a key of a serial table to the key's leader, and retries until it has an outcome.
//
// The leader is the first replica that is up and not silent. If it cannot lead, the next one is asked. A write that may
// have reached a leader is resent as a retry with the same request ID, so it is applied at most once.
#pragma once

#include "request/coordinator/operations.h"
#include "request/coordinator/request_lifecycle.h"
#include "request/serial/serial_leader.h"

namespace ashlar::request {

/// Validates a request to a serial table, or one that only a serial table supports.
Result<void> admit_serial(const tables::ServedTable& table, const port::Request& request);

class SerialRouter {
public:
    SerialRouter(const AdmissionContext& context, Operations& ops, RequestLifecycle& lifecycle, SerialLeader& leader,
                 SilentNodes& silent, std::uint64_t run_id)
        : context_(context), ops_(ops), lifecycle_(lifecycle), leader_(leader), silent_(silent), run_id_(run_id) {}

    // Each of the following functions may end the operation (request_lifecycle.h).

    /// Sends the request for the first time, or again after a pause or the leader's silence.
    void route(const port::Turn& turn, Operation& op, const tables::ServedTable& table);
    void hear(const port::Turn& turn, NodeId from, const wire::SerialResponse& response);
    /// Handles the loss of the connection to the leader.
    void lost(const port::Turn& turn, Operation& op);

private:
    NodeId choose(const port::Turn& turn, const Operation& op, const tables::ServedTable& table) const;
    Result<wire::SerialRequest> request_of(const port::Turn& turn, const Operation& op) const;
    void pause(const port::Turn& turn, Operation& op);
    void reply(const port::Turn& turn, Operation& op, const wire::SerialResponse& response);
    std::uint64_t draw();

    const AdmissionContext& context_;
    Operations& ops_;
    RequestLifecycle& lifecycle_;
    SerialLeader& leader_;
    SilentNodes& silent_;
    std::uint64_t run_id_;  ///< A random number drawn at this start.
    std::uint64_t draws_ = 0;
    Bytes causal_, context_bytes_;  ///< Reused by every reply.
};

}  // namespace ashlar::request
