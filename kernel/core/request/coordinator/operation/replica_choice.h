// Begins a round, chooses the nodes to ask in it, and evaluates their responses. Reads, writes and scans share this.
#pragma once

#include <optional>

#include "request/coordinator/operation/coordinator_context.h"
#include "request/coordinator/operation/operation.h"

namespace ashlar::request {

/// Forgets the operation's earlier requests, and begins a round with the current replicas of `tokens`.
void begin_round(const CoordinatorContext& context, Operation& op, const std::shared_ptr<const ring::Needs>& needs,
                 const tables::ServedTable& table, const Walk& walk, const TokenRange& tokens);
/// Recomputes the size of a write's quorum from the current ring and table settings.
Result<void> renew_needs(const CoordinatorContext& context, Operation& op);

/// Begins a round that reads `tokens`, with the replicas of the token `first` as its candidates.
void choose_readers(const CoordinatorContext& context, Operation& op, const std::shared_ptr<const ring::Needs>& needs,
                    const tables::ServedTable& table, const TokenRange& tokens, Token first);
/// Whether the read must ask both the old and the new replicas: it has ReadOptions::both_rings, and its partition is in
/// the stage of a move in which the new replicas take writes but do not serve ordinary reads yet.
inline bool reads_both_rings(const CoordinatorContext& context, const Operation& op) {
    return op.read_options.both_rings && context.catalogue.topology().span_of(op.token).stage == port::MoveStage::joint;
}
Result<void> choose_readers_of_both_rings(const CoordinatorContext& context, Operation& op,
                                          const tables::ServedTable& table);

/// Removes and returns the first candidate whose response would help the quorum.
std::optional<tables::Target> next_candidate(Round& round, const tables::ServedTable& table);
std::vector<View> candidate_datacentres(const Round& round, const tables::ServedTable& table);

/// Records a replica's response to a read. Only State::yes counts towards the quorum.
void count_read(Round& round, const tables::ServedTable& table, ReplicaRequest& ask, ReplicaRequest::State state);
/// Lets the responses of recently restarted replicas, which may be stale, count. Returns false if there are none.
bool count_returned(const CoordinatorContext& context, Operation& op);

/// Returns the replicas for which the write is stored neither on the replica nor on a fallback node. Unanswered
/// requests count as successful unless the write has `ended`.
std::vector<NodeId> without_write(const CoordinatorContext& context, const Operation& op, bool ended);

}  // namespace ashlar::request
