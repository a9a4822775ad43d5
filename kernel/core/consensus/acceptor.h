// The acceptor's side of the consensus on the next epoch, written as edits of the node's durable state.
//
// Each epoch is one instance of single-decree Paxos (Lamport, "Paxos Made Simple", 2001). The members of epoch e vote
// on epoch e + 1, and the founders on epoch 1. A response may be sent only after the edited state is durable, and an
// edit that grants nothing leaves the state unchanged. A founder's promise binds it to one list of founders for ever,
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

/// How far a ballot may exceed the highest promised one. Honest ballots differ by only a few rounds, and using up all
/// rounds would take 2^40 durable leaps of this size.
inline constexpr std::uint64_t round_leap_max = std::uint64_t{1} << 24;

/// Returns the hash that identifies a sorted list of voters in messages. `origin` is Agreed::origin, or 0 before epoch
/// 1.
std::uint64_t voters_hash(std::uint64_t origin, std::span<const NodeId> voters);
bool is_voter(const ledger::Agreed& agreed, NodeId node);
/// Returns the hash of the voters for the epoch after `state.agreed`, or 0 if this node is not one of them. `founders`
/// is the hash of the founders that this node sees. It applies while there is no ring and the node is bound to no list.
std::uint64_t mark_of(const ledger::State& state, std::uint64_t founders);

struct VoteResult {
    bool granted = false;
    wire::Ballot promised;  ///< If the vote was not granted, the higher ballot that was promised.
    wire::Ballot accepted;  ///< For a promise, the ballot that was accepted earlier, if any.
    Bytes value;
};

/// `founders` lists the founders that this node sees while there is no ring. Fails if the request is for another epoch
/// (conflict) or another list of voters (unsupported), if its sender has no vote (not_authorized), or if the ballot is
/// out of bounds (corrupt).
Result<VoteResult> promise(ledger::State& state, const wire::Prepare& asked, std::span<const NodeId> founders);
/// Fails in the same cases as promise(), and if the value is invalid.
Result<VoteResult> accept(ledger::State& state, const wire::Accept& asked);

/// Copies a vote's result to `keep`, and fails unless it was granted, so that the edit of the ledger is abandoned.
Result<void> require_granted(const Result<VoteResult>& said, VoteResult& keep);

/// Decodes `value`. Fails unless the voters with the hash `mark` may decide it as the successor of `before`.
Result<ledger::Agreed> proper_value(const ledger::Agreed& before, View value, std::uint64_t mark);

}  // namespace ashlar::consensus
