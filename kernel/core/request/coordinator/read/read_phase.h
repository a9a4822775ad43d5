// Reads a key from a quorum, for a get or before a write, and passes the result to RequestLifecycle::read_finished().
#pragma once

#include "request/coordinator/operation/operations.h"
#include "request/coordinator/operation/request_lifecycle.h"
#include "request/replica/local_replica.h"

namespace ashlar::request {

class ReadPhase {
public:
    ReadPhase(const CoordinatorContext& context, Operations& ops, RequestLifecycle& lifecycle, LocalReplica& replica,
              Meter& meter)
        : context_(context),
          ops_(ops),
          lifecycle_(lifecycle),
          replica_(replica),
          repairs_(meter.metric("ashlar_read_repairs_total",
                                "Entries sent by read repair to replicas that returned stale data.",
                                "request_read_repairs")) {}

    void begin(const port::Turn& turn, Operation& op);
    /// Asks more replicas if the quorum needs them, and finishes the read once it is complete.
    void advance(const port::Turn& turn, Operation& op);
    void hear(const port::Turn& turn, NodeId from, const wire::ReadResponse& answer);
    /// Counts a replica's response, unless none is expected from that replica.
    void count_response(const port::Turn& turn, Operation& op, NodeId from, const LocalReadResult& answer);
    /// Asks one more replica because another one is slow.
    void speculate(const port::Turn& turn, Operation& op, const tables::Target& target);
    /// Continues the read without a replica that has been silent for too long.
    void pass_by(const port::Turn& turn, Operation& op, ReplicaRequest& silent);
    /// Performs read repair: sends the entry that was read to every replica whose response was stale.
    void repair_replicas(const port::Turn& turn, Operation& op, const FoundEntry& found);
    /// Whether a replica that counted towards the quorum lacks part of the entry that was read.
    static bool is_any_behind(const Operation& op, bool shows_value);
    /// Whether every replica that counted towards the quorum holds exactly the entry that was read.
    static bool is_held_by_all(const Operation& op);

private:
    void complete(const port::Turn& turn, Operation& op, View entry, bool is_own);

    // None of the following functions ends the operation.

    /// Returns this node's entry if it is in memory and satisfies the quorum alone. It is valid until the next call.
    std::optional<View> read_alone(const port::Turn& turn, Operation& op, const tables::ServedTable& table,
                                   const std::vector<Need>& groups);
    /// Asks as many candidates as the quorum needs. Returns the merged entry once enough replicas have responded,
    /// nothing while responses are pending, and an error if the quorum can no longer succeed.
    Result<std::optional<View>> ask_enough(const port::Turn& turn, Operation& op);
    /// Asks one replica, and returns its response if that is available at once.
    std::optional<LocalReadResult> ask(const port::Turn& turn, Operation& op, const tables::Target& target);
    /// Asks one replica, and counts its response if that is available at once.
    Result<void> ask_and_count(const port::Turn& turn, Operation& op, const tables::ServedTable& table,
                               const tables::Target& target);
    /// Adds a fallback node for `absent` to the candidates of a sloppy read. Returns false if there is none.
    bool add_fallback_node(Operation& op, const tables::Target& absent);
    void count(Operation& op, ReplicaRequest& ask, const LocalReadResult& answer);
    /// Merges the response into `op.gathered`. `hash` is the hash of the response's entry, or 0 if it is unknown.
    Result<void> keep(Operation& op, const tables::ServedTable& table, const LocalReadResult& answer,
                      std::uint64_t hash);

    const CoordinatorContext& context_;
    Operations& ops_;
    RequestLifecycle& lifecycle_;
    LocalReplica& replica_;
    Meter::Counter& repairs_;
    Reading reading_;
};

}  // namespace ashlar::request
