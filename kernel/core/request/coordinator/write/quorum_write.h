// Sends the requests of a write, counts the responses, and stores hints for the replicas that missed the write.
//
// None of these functions ends the operation. WritePhase does that, based on the quorum. The functions that send one
// copy to each remote data centre are in datacentre_relay.cc.
#pragma once

#include <optional>
#include <vector>

#include "ashlar/host.h"
#include "request/coordinator/operation/operations.h"
#include "request/replica/local_replica.h"
#include "tables/group_commit.h"
#include "tables/hint_store.h"

namespace ashlar::request {

class QuorumWrite {
public:
    QuorumWrite(const CoordinatorContext& context, Operations& ops, LocalReplica& replica, tables::GroupCommit& syncs,
                tables::HintStore& hints, Meter& meter)
        : context_(context),
          ops_(ops),
          replica_(replica),
          syncs_(syncs),
          hints_(hints),
          far_copies_(meter.metric("ashlar_cross_datacentre_writes_total",
                                   "Copies of writes sent to other data centres.", "cross_datacentre_writes",
                                   "request_far_copies")) {}

    /// Chooses the nodes to write to, and copies the entry for them. Fails without sending if too few are available.
    Result<void> begin(const port::Turn& turn, Operation& op, tables::ServedTable& table, View entry);
    /// Stores this node's own copy if it was chosen. Fails, and changes nothing, if the engine refuses the entry.
    Result<void> write_here(const port::Turn& turn, Operation& op, View entry);
    /// Sends the write to all chosen replicas except this node.
    void write_to_others(const port::Turn& turn, Operation& op);
    /// Tries again to send the requests that found no room in a send queue.
    void send_unsent(const port::Turn& turn, Operation& op);
    /// Counts the failure of write_here() and asks a fallback node instead. Call this after write_to_others().
    void replace_own_copy(const port::Turn& turn, Operation& op, const Error& why);
    /// Asks a fallback node in addition to `silent`, if the quorum depends on that node's data centre.
    void cover(const port::Turn& turn, Operation& op, tables::Target silent);
    /// Waits until a write that this node has already applied, and that has no other replica, is durable. Returns the
    /// response if that is available at once.
    std::optional<LocalWriteResult> confirm(const port::Turn& turn, Operation& op, tables::ServedTable& table,
                                            Sequence sequence);
    /// Counts a response. Returns false if none was expected from this node.
    bool count_response(const port::Turn& turn, Operation& op, NodeId from, const LocalWriteResult& answer);
    /// Writes directly to the remote replicas for which the node `relay` has failed to pass the write on. If `relay` is
    /// not set, it does so for every relay that is overdue.
    void write_directly(const port::Turn& turn, Operation& op, NodeId relay);
    /// Stores a hint for every replica that lacks a write that has ended.
    void keep_hints(const port::Turn& turn, const Operation& op);

private:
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

    const CoordinatorContext& context_;
    Operations& ops_;
    LocalReplica& replica_;
    tables::GroupCommit& syncs_;
    tables::HintStore& hints_;
    Meter::Counter& far_copies_;
};

}  // namespace ashlar::request
