// The acceptor's side of Paxos for the next epoch of the cluster metadata, as edits of the node's durable metadata.
//
// Each epoch is one instance of single-decree Paxos (Lamport, "Paxos Made Simple", 2001). The members of epoch e vote
// on epoch e + 1, and the nodes that form the cluster (*founders*) on epoch 1. A response may be sent only after the
// edit is durable, and a refused vote changes nothing. A founder's promise commits it to one list of founders for ever,
// so of two lists that share a node, only one can collect all its promises.
//
// Only voters are answered, and a ballot may exceed the previous one only by a bounded amount, so a faulty proposer
// cannot use up the ballot numbers. A voter that lies about its own votes can still break the consensus.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "ledger/ledger.h"
#include "wire/message.h"

namespace ashlar::consensus {

/// How far a ballot may exceed the highest promised one. Correct nodes raise the round number only a little, and a
/// faulty node would need 2^40 promises with jumps of this size to exhaust it.
inline constexpr std::uint64_t round_leap_max = std::uint64_t{1} << 24;

/// Returns the hash that identifies a sorted list of voters in messages. `origin` is the cluster's random ID
/// (Agreed::origin), or 0 before the cluster has formed.
std::uint64_t voters_hash(std::uint64_t origin, std::span<const NodeId> voters);
bool is_voter(const ledger::Agreed& agreed, NodeId node);
/// Returns the hash of the voters for the next epoch, or 0 if this node is not a voter. Before the cluster has formed,
/// the result is `founders` (the hash of the initial nodes seen now), unless this node already voted for a list.
std::uint64_t mark_of(const ledger::State& state, std::uint64_t founders);

struct VoteResult {
    bool granted = false;
    wire::Ballot promised;  ///< If the vote was not granted, the higher ballot that was promised.
    wire::Ballot accepted;  ///< For a promise, the ballot that was accepted earlier, if any.
    Bytes value;
};

/// Handles a Paxos prepare request. `founders` lists the initial nodes that this node sees before the cluster forms.
/// Fails if the request is for another epoch (conflict) or another list of voters (unsupported), if its sender has no
/// vote (not_authorized), or if the ballot is out of bounds (corrupt).
Result<VoteResult> promise(ledger::State& state, const wire::Prepare& asked, std::span<const NodeId> founders);
/// Handles a Paxos accept request. Fails in the same cases as promise(), and if the proposed value is invalid.
Result<VoteResult> accept(ledger::State& state, const wire::Accept& asked);

/// Copies a vote's result to `keep`, and fails if the vote was refused, so that nothing is written to disk.
Result<void> require_granted(const Result<VoteResult>& said, VoteResult& keep);

/// Decodes proposed metadata, and fails unless it is a valid successor of `before` for the voters with hash `mark`.
Result<ledger::Agreed> proper_value(const ledger::Agreed& before, View value, std::uint64_t mark);

}  // namespace ashlar::consensus
