// Asks replicas to store an entry, counts their answers, and keeps hints for owners that did not store it.
//
// None of its functions ends the request: the coordinator does, by what the quorum says. Loop only.
//
//   quorum_write.cc       replicas, stand-ins and hints
//   datacentre_relay.cc   one copy to each other data centre
#pragma once

#include <optional>
#include <vector>

#include "ashlar/host.h"
#include "request/coordinator/operations.h"
#include "request/replica/local_replica.h"
#include "tables/group_commit.h"
#include "tables/hint_store.h"

namespace ashlar::request {

class QuorumWrite {
public:
    /// `recent` gets every write that this node stores.
    QuorumWrite(const AdmissionContext& context, Operations& ops, LocalReplica& replica, tables::GroupCommit& syncs,
                tables::HintStore& hints, RecentRequests& recent, Meter& meter)
        : context_(context),
          ops_(ops),
          replica_(replica),
          syncs_(syncs),
          hints_(hints),
          recent_(recent),
          far_copies_(meter.metric("ashlar_cross_datacentre_writes_total",
                                   "Copies of writes sent to other data centres.", "cross_datacentre_writes",
                                   "request_far_copies")) {}

    /// Chooses the replicas and keeps the entry for them. Fails if they cannot be enough: then none is asked. The table
    /// must exist.
    Result<void> begin(const port::Turn& turn, Operation& op, tables::ServedTable& table, View entry);
    /// Stores this node's own copy if it was chosen. Fails, and changes nothing, if the engine refuses the entry.
    Result<void> write_here(const port::Turn& turn, Operation& op, View entry);
    /// Sends the write to all chosen replicas except this node.
    void write_to_others(const port::Turn& turn, Operation& op);
    /// After write_here() has failed and the others were asked: counts the failure, and asks a fallback node instead.
    void replace_own_copy(const port::Turn& turn, Operation& op, const Error& why);
    /// Instead of all these, for a write that is stored already and has no other replica: waits until it is durable.
    /// Gives the answer if there is one at once.
    std::optional<LocalWriteResult> confirm(const port::Turn& turn, Operation& op, tables::ServedTable& table,
                                            Sequence sequence);
    /// An answer that came later. False: it is not waited for.
    bool take(const port::Turn& turn, Operation& op, NodeId from, const LocalWriteResult& answer);
    /// Asks the replicas directly that this relay did not serve; without a relay, all that have not answered in time.
    void write_directly(const port::Turn& turn, Operation& op, NodeId relay);
    /// The owners whose copy no node has stored nor, unless the write has `ended`, may store still.
    std::vector<NodeId> without_write(const Operation& op, bool ended) const;
    /// Keeps a hint for every owner that did not store the write, which has ended.
    void keep_hints(const port::Turn& turn, const Operation& op);

private:
    Result<void> write_at(const port::Turn& turn, Operation& op, std::size_t place, View entry);
    wire::WriteRequest to_message(const port::Turn& turn, const Operation& op, const tables::Target& target) const;
    void write_there(const port::Turn& turn, Operation& op, std::size_t place);
    void ask_stand_in(const port::Turn& turn, Operation& op, const tables::Target& failed);
    void count(Operation& op, ReplicaRequest& ask, const LocalWriteResult& answer);

    // datacentre_relay.cc
    View datacentre_of(const tables::ServedTable& table, const tables::Target& target) const;
    static ring::Sides sides_of(const tables::ServedTable& table, const Operation& op, const tables::Target& target);
    bool write_by_relay(const port::Turn& turn, Operation& op, const std::vector<std::size_t>& places);

    const AdmissionContext& context_;
    Operations& ops_;
    LocalReplica& replica_;
    tables::GroupCommit& syncs_;
    tables::HintStore& hints_;
    RecentRequests& recent_;
    Meter::Counter& far_copies_;
};

}  // namespace ashlar::request
