// Writes an entry to the replicas, and answers the client as soon as the quorum has succeeded or cannot succeed.
// It stores hints for the replicas that miss the write.
#pragma once

#include "request/coordinator/forward/forwarder.h"
#include "request/coordinator/reply/replies.h"
#include "request/coordinator/write/early_copies.h"
#include "request/replica/local_replica.h"
#include "tables/group_commit.h"
#include "tables/hint_store.h"

namespace ashlar::request {

class WritePhase {
public:
    WritePhase(const CoordinatorContext& context, Operations& ops, RequestLifecycle& lifecycle, LocalReplica& replica,
               tables::GroupCommit& syncs, tables::HintStore& hints, Forwarder& forwarder, Replies& replies,
               Meter& meter)
        : context_(context),
          ops_(ops),
          lifecycle_(lifecycle),
          replica_(replica),
          syncs_(syncs),
          hints_(hints),
          forwarder_(forwarder),
          replies_(replies),
          early_copies_(context, meter),
          far_copies_(meter.metric("ashlar_cross_datacentre_writes_total",
                                   "Copies of writes sent to other data centres.", "cross_datacentre_writes",
                                   "request_far_copies")) {}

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
    void pass_by(const port::Turn& turn, Operation& op, tables::Target silent);
    /// Stores a hint for every replica that lacks a write that has ended.
    void keep_hints(const port::Turn& turn, const Operation& op);

private:
    void conclude(const port::Turn& turn, Operation& op);

    // None of the following functions ends the operation.

    /// Chooses the nodes to write to, and copies the entry for them. Fails without sending if too few are available.
    Result<void> choose_targets(const port::Turn& turn, Operation& op, tables::ServedTable& table, View entry);
    /// Stores this node's own copy if it was chosen. Fails, and changes nothing, if the engine refuses the entry.
    Result<void> write_here(const port::Turn& turn, Operation& op, View entry);
    /// Counts the failure of write_here() and asks a fallback node instead. Call this after write_to_others().
    void replace_own_copy(const port::Turn& turn, Operation& op, const Error& why);
    Result<void> claim_memory(Operation& op, View entry);
    Result<void> write_at(const port::Turn& turn, Operation& op, std::size_t place, View entry);
    wire::WriteRequest to_message(const port::Turn& turn, const Operation& op, const tables::Target& target) const;
    void write_there(const port::Turn& turn, Operation& op, std::size_t place);
    void ask_fallback_node(const port::Turn& turn, Operation& op, const tables::Target& failed);
    void count(Operation& op, ReplicaRequest& ask, const LocalWriteResult& answer);

    // Defined in datacentre_relay.cc.
    View datacentre_of(const tables::ServedTable& table, const tables::Target& target) const;
    static ring::Sides sides_of(const tables::ServedTable& table, const Operation& op, const tables::Target& target);
    bool write_by_relay(const port::Turn& turn, Operation& op, const std::vector<std::size_t>& places);
    /// Sends the write to all chosen replicas except this node.
    void write_to_others(const port::Turn& turn, Operation& op);
    /// Writes directly to the remote replicas for which the node `relay` has failed to pass the write on. If `relay` is
    /// not set, it does so for every relay that is overdue.
    void write_directly(const port::Turn& turn, Operation& op, NodeId relay);

    const CoordinatorContext& context_;
    Operations& ops_;
    RequestLifecycle& lifecycle_;
    LocalReplica& replica_;
    tables::GroupCommit& syncs_;
    tables::HintStore& hints_;
    Forwarder& forwarder_;
    Replies& replies_;
    EarlyCopies early_copies_;
    Meter::Counter& far_copies_;
};

}  // namespace ashlar::request
