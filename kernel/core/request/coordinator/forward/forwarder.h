// Forwards a write to a replica of its key, and coordinates the writes that other nodes forward to this one.
//
// The sender asks one replica after another whether it is ready, and tells exactly one to coordinate the write. If that
// one fails, the others may only *finish* the write, by replicating a copy that has already reached them.
//
// The sending side is in forwarder.cc, and the receiving side in forwarded_writes.cc.
#pragma once

#include <vector>

#include "request/coordinator/operation/operations.h"
#include "request/coordinator/operation/request_lifecycle.h"

namespace ashlar::request {

class Forwarder {
public:
    Forwarder(const CoordinatorContext& context, Operations& ops, RequestLifecycle& lifecycle, Meter& meter,
              std::uint64_t run_id)
        : context_(context),
          ops_(ops),
          lifecycle_(lifecycle),
          forwards_(meter.metric("ashlar_forwarded_writes_total",
                                 "Writes that this node forwarded to a replica of their key.", "request_forwards")),
          run_id_(run_id) {}

    /// Sends the result of a write to the node that has forwarded it.
    void respond(const port::Turn& turn, const Operation& op, wire::ForwardResponse response);
    void release(const Operation& op) { states_.give_back(op.forwarding); }
    /// Ends the writes that `from` has forwarded but not started, or those of all nodes if `from` is not set.
    void drop_unstarted(NodeId from);

    // Each of the following functions may end the operation (request_lifecycle.h).

    /// Forwards the write if this node should not coordinate it. Returns true if it was forwarded or refused.
    bool forward(const port::Turn& turn, Operation& op, const tables::ServedTable& table);
    /// Forwards a write that this node could not store, usually because its disk is full. Returns false if the write
    /// may already have been applied, or if no other replica can take it.
    bool forward_after_own_failure(const port::Turn& turn, Operation& op, Code why);
    /// Offers the write to the next candidate as well, because the node that was asked has not responded.
    void pass_by(const port::Turn& turn, Operation& op);
    /// Handles the loss of the connection to a node whose response is pending.
    void lost(const port::Turn& turn, Operation& op, NodeId node);
    void hear(const port::Turn& turn, NodeId from, const wire::ForwardReady& ready);
    void hear(const port::Turn& turn, NodeId from, const wire::ForwardResponse& answer);

    /// Handles a write that another node has forwarded. `origin` is the reply target that returns the result to it.
    void hear(const port::Turn& turn, NodeId from, const wire::ForwardRequest& ask, ReplyTarget& origin);
    void hear(const port::Turn& turn, NodeId from, const wire::ForwardStart& start);

private:
    struct State {
        NodeId coordinator;          ///< If set, the node that this node has chosen to coordinate the write.
        NodeId origin;               ///< If set, the node that forwarded the write to this one.
        wire::Ref ref;               ///< The reference by which the forwarding node identifies the write.
        bool is_taken_back = false;  ///< No better candidate has responded, so this node coordinates the write.
        void clear() { *this = State{}; }
    };

    // Defined in forwarder.cc.
    NodeId& coordinator_of(const Operation& op) { return states_.at(op.forwarding).coordinator; }
    bool begin(const port::Turn& turn, Operation& op, const tables::ServedTable& table);
    void generate_request_id(Operation& op);
    bool ask_next(const port::Turn& turn, Operation& op);
    void take_back(Operation& op);
    bool try_others(const port::Turn& turn, Operation& op);
    void choose(const port::Turn& turn, Operation& op, NodeId node);
    void unchoose(Operation& op);

    // Defined in forwarded_writes.cc.
    NodeId origin_of(const Operation& op);
    bool came_from_peer(const Operation& op) { return origin_of(op).value != 0; }
    Result<tables::ServedTable*> admit(const port::Turn& turn, NodeId from, const wire::ForwardRequest& ask);

    const CoordinatorContext& context_;
    Operations& ops_;
    RequestLifecycle& lifecycle_;
    Meter::Counter& forwards_;
    base::Slab<State> states_;
    std::uint64_t run_id_;  ///< A random number drawn at this start.
    std::uint64_t ids_generated_ = 0;
};

}  // namespace ashlar::request
