// A voter's side of the consensus on the next epoch, as edits of the node's durable state.
//
// Single-decree Paxos (Lamport, "Paxos Made Simple", 2001), one instance for each epoch. The members of epoch e vote on
// epoch e + 1, the founders on epoch 1. A response may be sent only after the edited state is durable. An edit that
// does not grant leaves the state unchanged. A founder's promise binds it to one list of founders for good. So of two
// lists that share a node, only one can get all its promises.
//
// Only voters are answered, and a ballot may exceed the one before it only by a bound. So no faulty proposer can use up
// the ballot numbers. A voter that lies about its own votes can still break the consensus. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "ledger/ledger.h"
#include "wire/message.h"

namespace ashlar::consensus {

/// How far a ballot may exceed the highest one promised. Honest ballots differ by a few. To use up all rounds takes
/// 2^40 such leaps, each made durable.
inline constexpr std::uint64_t round_leap_max = std::uint64_t{1} << 24;

/// A hash that identifies a sorted list of voters in messages. `origin` is that of the cluster, 0 before the first
/// ring.
std::uint64_t voters_hash(std::uint64_t origin, std::span<const NodeId> voters);
bool is_voter(const ledger::Agreed& agreed, NodeId node);
/// The hash of the voters among which this node votes on the epoch after `state.agreed`; 0: it has no vote. `founders`
/// is the hash of the founders that this node sees. It counts while there is no ring and the node is bound to no list.
std::uint64_t mark_of(const ledger::State& state, std::uint64_t founders);

struct VoteResult {
    bool granted = false;
    wire::Ballot promised;  ///< when not granted: the higher ballot
    wire::Ballot accepted;  ///< of a promise: the ballot accepted before, if any
    Bytes value;
};

/// `founders`: the founders that this node sees while there is no ring; empty: none. Fails if the request is for
/// another epoch (conflict) or another list of voters (unsupported), if its sender has no vote (not_authorized), or if
/// the ballot is out of bounds (corrupt).
Result<VoteResult> promise(ledger::State& state, const wire::Prepare& asked, std::span<const NodeId> founders);
/// Fails in the same cases, and if the value is invalid.
Result<VoteResult> accept(ledger::State& state, const wire::Accept& asked);

/// For an edit of the ledger: copies a vote's result to `keep`, and fails unless it was granted.
Result<void> require_granted(const Result<VoteResult>& said, VoteResult& keep);

/// Decodes `value`; fails if the voters with the hash `mark` cannot decide it as the state after `before`.
Result<ledger::Agreed> proper_value(const ledger::Agreed& before, View value, std::uint64_t mark);

}  // namespace ashlar::consensus
