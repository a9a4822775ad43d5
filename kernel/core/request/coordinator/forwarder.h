// Passes a write on to a node that owns its key, and coordinates writes that other nodes pass on to this one.
//
// The sender asks one owner after another whether it is ready, and tells exactly one to make the write. The other
// owners may then only finish what they hold of it.
//
//   forwarder.cc          this node passes a write on      forwarded_writes.cc  another node passed it on to this one
//   forward_messages.cc   the messages
//
// Loop only.
#pragma once

#include <vector>

#include "request/coordinator/operations.h"
#include "request/coordinator/request_lifecycle.h"

namespace ashlar::request {

class Forwarder {
public:
    Forwarder(const AdmissionContext& context, member::Members& members, Operations& ops, RequestLifecycle& lifecycle,
              Meter& meter, std::uint64_t life)
        : context_(context),
          members_(members),
          ops_(ops),
          lifecycle_(lifecycle),
          forwards_(meter.metric("ashlar_forwarded_writes_total",
                                 "Writes that this node forwarded to a replica of their key.", "request_forwards")),
          life_(life) {}

    /// Whether another node passed this write on to this one, and gets the answer.
    bool came_from_peer(const Operation& op) { return origin_of(op).value != 0; }
    void answer(const port::Turn& turn, const Operation& op, const port::Reply& reply);
    void refuse(const port::Turn& turn, const Operation& op, const port::Failure& failure);
    /// Frees what it keeps for a request that ends.
    void release(const Operation& op) { states_.give_back(op.forwarding.state); }
    /// Ends the writes that `from` passed on and has not started; of every node if it is not given.
    void drop_unstarted(NodeId from);

    // Each of these may end the request: look it up again afterwards.

    /// Passes the write on if this node should not coordinate it. True: it was sent or refused.
    bool forward(const port::Turn& turn, base::SlotId id);
    /// After this node failed to store its own copy, mostly because its disk is full: another owner coordinates, if
    /// nothing was done yet. False: no other owner can.
    bool forward_unkept(const port::Turn& turn, base::SlotId id, Code why);
    /// The node that was asked is silent: asks the next owner, too.
    void ask_next_owner(const port::Turn& turn, base::SlotId id);
    /// The link to a node that was asked broke.
    void lost(const port::Turn& turn, base::SlotId id, NodeId node);
    void hear(const port::Turn& turn, NodeId from, const wire::ForwardReady& ready);
    void hear(const port::Turn& turn, NodeId from, const wire::ForwardResponse& answer);

    void hear(const port::Turn& turn, NodeId from, const wire::ForwardRequest& ask);
    void hear(const port::Turn& turn, NodeId from, const wire::ForwardStart& start);

private:
    struct State {
        NodeId coordinator;  ///< given: of the nodes this one asked, only that one was told to make the write
        NodeId origin;       ///< given: the node that passed the write on to this one
        wire::Ref ref;       ///< its name for the write
        void clear() { *this = State{}; }
    };
    struct Admitted {
        std::shared_ptr<const ring::Needs> read;
        std::shared_ptr<const ring::Needs> write;
        bool doubted = false;
    };

    // forwarder.cc
    NodeId& coordinator_of(const Operation& op) { return states_.at(op.forwarding.state).coordinator; }
    bool begin(const port::Turn& turn, base::SlotId id, const tables::ServedTable& table);
    void draw_request_id(const tables::ServedTable& table, Operation& op);
    bool ask_next(const port::Turn& turn, base::SlotId id);
    void choose(Operation& op, NodeId node);
    void unchoose(Operation& op);

    // forwarded_writes.cc
    NodeId origin_of(const Operation& op);
    Result<Admitted> admit(const port::Turn& turn, NodeId from, const wire::ForwardRequest& ask);

    const AdmissionContext& context_;
    member::Members& members_;
    Operations& ops_;
    RequestLifecycle& lifecycle_;
    Meter::Counter& forwards_;
    base::Slab<State> states_;
    std::uint64_t life_;  ///< drawn at each start
    std::uint64_t ids_drawn_ = 0;
    std::vector<port::ReplyVersion> values_;  ///< memory for replies
};

}  // namespace ashlar::request
