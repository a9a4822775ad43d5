// Sends the requests of a read, counts and merges the responses, and performs read repair.
//
// None of these functions ends the operation. ReadPhase does that, based on their results.
#pragma once

#include <optional>

#include "ashlar/host.h"
#include "request/coordinator/operation/operations.h"
#include "request/replica/local_replica.h"

namespace ashlar::request {

class QuorumRead {
public:
    QuorumRead(const CoordinatorContext& context, Operations& ops, LocalReplica& replica, Meter& meter)
        : context_(context),
          ops_(ops),
          replica_(replica),
          repairs_(meter.metric("ashlar_read_repairs_total",
                                "Entries sent by read repair to replicas that returned stale data.",
                                "request_read_repairs")) {}

    /// Returns this node's entry if it is in memory and satisfies the quorum alone. It is valid until the next call.
    std::optional<View> read_alone(const port::Turn& turn, Operation& op, const tables::ServedTable& table);
    /// Asks as many candidates as the quorum needs. Returns the merged entry once enough replicas have responded,
    /// nothing while responses are pending, and an error if the quorum can no longer succeed.
    Result<std::optional<View>> advance(const port::Turn& turn, Operation& op);
    /// Asks one replica, and returns its response if that is available at once.
    std::optional<LocalReadResult> ask(const port::Turn& turn, Operation& op, const tables::Target& target);
    /// Returns true if the response was counted, in which case the caller must call advance().
    Result<bool> count_response(const port::Turn& turn, Operation& op, NodeId from, const LocalReadResult& answer);
    /// Adds a fallback node for `absent` to the candidates of a sloppy read. Returns false if there is none.
    bool add_fallback_node(Operation& op, const tables::Target& absent);
    /// Performs read repair: sends the merged entry to every replica whose response was stale.
    void repair_replicas(const port::Turn& turn, Operation& op, View entry, bool shows_value);
    /// Whether a replica that counted towards the quorum lacks part of the entry that was read.
    static bool is_any_behind(const Operation& op, bool shows_value);
    /// Whether every replica that counted towards the quorum holds exactly the entry that was read.
    static bool is_held_by_all(const Operation& op);

private:
    void count(Operation& op, ReplicaRequest& ask, const LocalReadResult& answer);
    /// Merges the response into `op.gathered`. `hash` is the hash of the response's entry, or 0 if it is unknown.
    Result<void> keep(Operation& op, const tables::ServedTable& table, const LocalReadResult& answer,
                      std::uint64_t hash);

    const CoordinatorContext& context_;
    Operations& ops_;
    LocalReplica& replica_;
    Meter::Counter& repairs_;
};

}  // namespace ashlar::request
