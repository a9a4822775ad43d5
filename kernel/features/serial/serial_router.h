// Sends a request for a key of a serial table to the key's leader, and retries until it has an outcome.
//
// The leader is the first replica that is up and not silent. If it cannot lead, the next one is asked. A write that may
// have reached a leader is resent as a retry with the same request ID, so it is applied at most once.
#pragma once

#include "features/serial/serial_leader.h"
#include "request/coordinator/client_calls.h"
#include "request/coordinator/operation/operations.h"
#include "request/coordinator/operation/request_lifecycle.h"

namespace ashlar::serial {

using request::Operation;

class SerialRouter final : public request::TableProtocol {
public:
    SerialRouter(const SerialParts& parts, request::Operations& ops, request::RequestLifecycle& lifecycle,
                 SerialLeader& leader, std::uint64_t run_id)
        : parts_(parts), ops_(ops), lifecycle_(lifecycle), leader_(leader), run_id_(run_id) {}

    // Each of the following functions may end the operation (request/coordinator/operation/request_lifecycle.h).

    /// Sends the request for the first time, or again after a pause or the leader's silence.
    void route(const port::Turn& turn, Operation& op, const tables::ServedTable& table) override;
    void hear(const port::Turn& turn, NodeId from, const SerialResponse& response);
    /// Handles the loss of the connection to the leader.
    void lost(const port::Turn& turn, Operation& op) override;

private:
    NodeId choose(const port::Turn& turn, const Operation& op, const tables::ServedTable& table) const;
    Result<SerialRequest> request_of(const port::Turn& turn, const Operation& op) const;
    void pause(const port::Turn& turn, Operation& op);
    void reply(const port::Turn& turn, Operation& op, const SerialResponse& response);
    std::uint64_t draw();

    SerialParts parts_;
    request::Operations& ops_;
    request::RequestLifecycle& lifecycle_;
    SerialLeader& leader_;
    std::uint64_t run_id_;  ///< A random number drawn at this start.
    std::uint64_t draws_ = 0;
    Bytes causal_, context_bytes_;  ///< Reused by every reply.
};

}  // namespace ashlar::serial
