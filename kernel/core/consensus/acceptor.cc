#include "consensus/acceptor.h"

#include <algorithm>
#include <utility>

#include "consensus/recovery.h"
#include "kit/bytes.h"
#include "kit/hash.h"
#include "kit/text.h"

namespace ashlar::consensus {
namespace {

/// Whether `node` is on the list with the hash `voters`. A founder that is bound to a list remembers only its hash. If
/// it no longer knows the list, it accepts requests from every node that knows the hash; the value it votes for must
/// then match.
bool may_ask(const ledger::State& state, NodeId node, std::uint64_t voters, std::span<const NodeId> founders) {
    auto listed = [node](const auto& list) { return std::find(list.begin(), list.end(), node) != list.end(); };
    if (state.agreed.epoch().value != 0) return is_voter(state.agreed, node);
    if (voters_hash(0, founders) == voters) return listed(founders);
    auto value = ledger::decode_agreed(state.vote.value);
    return !value || voters_hash(0, value->voters()) != voters || listed(value->voters());
}

Result<void> check_ballot(const ledger::State& state, Epoch epoch, const wire::Ballot& ballot) {
    const std::uint64_t known = state.vote.epoch == epoch ? state.vote.promised.round : 0;
    if (ballot.round != 0 && (ballot.round <= known || ballot.round - known <= round_leap_max)) return {};
    return fail(Code::corrupt, kit::text("ballot ", ballot.round, " for epoch ", epoch.value,
                                         " is out of range; this node has promised ballot ", known));
}

Result<void> check_question(const ledger::State& state, Epoch epoch, const wire::Ballot& ballot, std::uint64_t voters,
                            std::span<const NodeId> founders) {
    if (epoch.value != state.agreed.epoch().value + 1) {
        return fail(Code::conflict, kit::text("vote request for epoch ", epoch.value, ": this node is at epoch ",
                                              state.agreed.epoch().value));
    }
    std::uint64_t own = mark_of(state, founders.empty() ? 0 : voters_hash(0, founders));
    if (own == 0 || own != voters) {
        return fail(Code::unsupported, kit::text("vote request for epoch ", epoch.value,
                                                 own == 0 ? ": this node is not a voter"
                                                          : ": its list of voters differs from this node's"));
    }
    if (!may_ask(state, ballot.node, voters, founders)) {
        return fail(Code::not_authorized, kit::text("vote request for epoch ", epoch.value, " from node ",
                                                    kit::hex16(ballot.node.value), ", which is not a voter"));
    }
    return check_ballot(state, epoch, ballot);
}

}  // namespace

std::uint64_t voters_hash(std::uint64_t origin, std::span<const NodeId> voters) {
    Bytes bytes;
    kit::Writer out(bytes);
    out.u64(origin);
    for (NodeId voter : voters) out.u64(voter.value);
    std::uint64_t mark = kit::hash64(bytes);
    return mark == 0 ? 1 : mark;
}

bool is_voter(const ledger::Agreed& agreed, NodeId node) {
    return std::ranges::binary_search(agreed.voters(), node);
}

std::uint64_t mark_of(const ledger::State& state, std::uint64_t founders) {
    if (state.agreed.epoch().value == 0) return state.vote.epoch.value == 1 ? state.vote.voters : founders;
    if (!is_voter(state.agreed, state.node)) return 0;
    return voters_hash(state.agreed.origin, state.agreed.voters());
}

Result<VoteResult> promise(ledger::State& state, const wire::Prepare& asked, std::span<const NodeId> founders) {
    if (auto good = check_question(state, asked.epoch, asked.ballot, asked.voters, founders); !good)
        return good.error();
    ledger::Vote& vote = state.vote;
    bool begun = vote.epoch == asked.epoch;
    if (begun && asked.ballot < vote.promised) return VoteResult{false, vote.promised, {}, {}};
    if (!begun) vote = ledger::Vote{asked.epoch, {}, {}, {}, asked.voters};
    vote.promised = asked.ballot;
    return VoteResult{true, vote.promised, vote.accepted, vote.value};
}

Result<VoteResult> accept(ledger::State& state, const wire::Accept& asked) {
    // No list of founders is needed: a founder accepts only under the list that it has promised its vote to.
    if (auto good = check_question(state, asked.epoch, asked.ballot, asked.voters, {}); !good) return good.error();
    ledger::Vote& vote = state.vote;
    bool begun = vote.epoch == asked.epoch;
    if (begun && asked.ballot < vote.promised) return VoteResult{false, vote.promised, {}, {}};
    if (begun && asked.ballot == vote.accepted && asked.value != vote.value) {
        return fail(Code::corrupt,
                    kit::text("ballot ", asked.ballot.round, " of node ", kit::hex16(asked.ballot.node.value),
                              " for epoch ", asked.epoch.value, " has two different values"));
    }
    auto proper = proper_value(state.agreed, asked.value, asked.voters);
    if (!proper) return proper.error();
    if (asked.epoch.value == 1 && proper->ring.member(asked.ballot.node) == nullptr)
        return fail(Code::not_authorized, kit::text("node ", kit::hex16(asked.ballot.node.value),
                                                    " proposed an initial ring that does not include it"));
    vote = ledger::Vote{asked.epoch, asked.ballot, asked.ballot, Bytes(asked.value), asked.voters};
    return VoteResult{true, asked.ballot, asked.ballot, {}};
}

Result<void> require_granted(const Result<VoteResult>& said, VoteResult& keep) {
    if (!said) return said.error();
    keep = *said;
    if (!keep.granted) return fail(Code::conflict, "a higher ballot was promised");
    return {};
}

Result<ledger::Agreed> proper_value(const ledger::Agreed& before, View value, std::uint64_t mark) {
    auto agreed = ledger::decode_agreed(value);
    if (!agreed) return agreed;
    const std::uint64_t skipped = agreed->epoch().value - before.epoch().value - 1;
    if (skipped != 0 && (skipped > recovery_leap || !recovery_in(before, value))) {
        return fail(Code::corrupt, kit::text("the proposed cluster metadata has epoch ", agreed->epoch().value,
                                             ", which does not follow epoch ", before.epoch().value));
    }
    bool ours = before.epoch().value == 0 ? voters_hash(0, agreed->voters()) == mark : agreed->origin == before.origin;
    if (!ours) return fail(Code::corrupt, "the proposed cluster metadata belongs to a different cluster");
    return agreed;
}

}  // namespace ashlar::consensus
