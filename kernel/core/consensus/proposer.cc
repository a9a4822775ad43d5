#include "consensus/proposer.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "consensus/acceptor.h"
#include "consensus/recovery.h"
#include "kit/invariant.h"
#include "kit/text.h"

namespace ashlar::consensus {
namespace {

constexpr std::size_t waiting_max = 64;
constexpr Duration say_again = milliseconds(250);
constexpr std::uint32_t repeat_doublings = 2;
constexpr Duration pause_least = milliseconds(40);
constexpr std::uint32_t pause_doublings = 5;

}  // namespace

void Proposer::propose(const port::Turn& turn, Proposal proposal) {
    if (waiting_.size() >= waiting_max) {
        return proposal.then(
            turn,
            fail(Code::overloaded, kit::text(waiting_.size(), " cluster changes are already queued; try again later")));
    }
    if (!proposal.dead.empty() && leaves_no_majority(parts_.changes.state().agreed.voters(), proposal.dead)) {
        // The other proposals would only wait for a majority until their deadlines.
        waiting_.push_front(std::move(proposal));
        const bool is_stuck =
            step_ == Step::binding || step_ == Step::preparing || step_ == Step::voting || step_ == Step::pausing;
        if (is_stuck && at_.proposal.dead.empty()) return end(turn, too_late());
    } else {
        waiting_.push_back(std::move(proposal));
    }
    if (step_ == Step::idle) next(turn);
}

void Proposer::give_up_late(const port::Turn& turn) {
    auto in_time = [&](const Proposal& proposal) { return turn.now.steady < proposal.deadline; };
    auto late = std::stable_partition(waiting_.begin(), waiting_.end(), in_time);
    std::vector<Proposal> ended(std::make_move_iterator(late), std::make_move_iterator(waiting_.end()));
    waiting_.erase(late, waiting_.end());
    for (Proposal& proposal : ended)
        proposal.then(turn, fail(Code::unavailable, "timed out while waiting for earlier cluster changes"));
}

void Proposer::next(const port::Turn& turn) {
    give_up_late(turn);
    if (step_ != Step::idle || waiting_.empty()) return;
    at_ = Attempt{};
    at_.proposal = std::move(waiting_.front());
    waiting_.pop_front();
    attempt(turn);
}

/// Starts from the newest known state. May end the proposal: `at_` is another one afterwards.
void Proposer::attempt(const port::Turn& turn) {
    at_.number = ++attempts_;
    step_ = Step::pausing;
    auto going = set_out();
    if (!going) return end(turn, going.error());
    if (!*going) return end(turn, {});
    if (at_.voters.size() == 1) return decide_alone(turn);
    open_ballot(turn);
}

/// Determines the epoch and its voters; false: there is nothing left to do.
Result<bool> Proposer::set_out() {
    const ledger::State& state = parts_.changes.state();
    const Proposal::Kind kind = at_.proposal.kind;
    Epoch epoch{state.agreed.epoch().value + 1};
    if (epoch != at_.epoch) {
        at_.epoch = epoch;
        at_.own.clear();
        at_.pending.clear();
        at_.exposed = false;
        at_.heard_round = 0;
    }
    bool voted = state.vote.epoch == epoch && state.vote.accepted.round != 0;
    if (kind == Proposal::Kind::finish && !voted) return false;
    if (kind == Proposal::Kind::found && epoch.value != 1) return false;
    if (epoch.value > 1) {
        at_.voters = state.agreed.voters();
    } else if (kind == Proposal::Kind::finish) {
        auto value = ledger::decode_agreed(state.vote.value);
        if (!value) return value.error();
        at_.voters = value->voters();
    } else {
        at_.voters = at_.proposal.founders;
    }
    if (!std::binary_search(at_.voters.begin(), at_.voters.end(), self())) {
        return fail(Code::unavailable,
                    epoch.value == 1 ? "the cluster has not formed yet; it forms once cluster.initial_size nodes are up"
                                     : "this node is not a cluster member: send the request to a member");
    }
    at_.mark = voters_hash(epoch.value == 1 ? 0 : state.agreed.origin, at_.voters);
    if (voted && recovery_in(state.agreed, state.vote.value)) at_.pending = state.vote.value;
    // The edit is called once for each epoch: a value that may have votes must stay the same over all ballots.
    if (kind == Proposal::Kind::finish || !at_.own.empty()) return true;
    at_.recovers = leaves_no_majority(at_.voters, at_.proposal.dead);
    at_.stamp = parts_.random.next();
    if (auto made = make_value(state.agreed); !made) return made.error();
    return true;
}

/// Applies the edit to `base`, which is the held state or, in a recovery, a value that a survivor has accepted.
Result<void> Proposer::make_value(const ledger::Agreed& base) {
    const ledger::State& state = parts_.changes.state();
    ledger::Agreed next = base;
    if (auto done = at_.proposal.edit(next); !done) return done;
    Epoch epoch = at_.epoch;
    if (at_.recovers) epoch = record_recovery(state.agreed, at_.proposal.dead, parts_.leap, next);
    next.is_compact = next.ring.members.size() * next.ring.claims.size() >= parts_.compact_from;
    ledger::follow(base, epoch, next, parts_.is_serial);
    next.stamp = at_.stamp;
    Bytes value = ledger::encode_agreed(next);
    if (auto proper = proper_value(state.agreed, value, at_.mark); !proper) return proper.error();
    at_.own = std::move(value);
    return {};
}

/// The nodes that a ballot does not ask.
std::vector<NodeId> Proposer::left_out() const {
    const auto pending = recovery_in(parts_.changes.state().agreed, at_.pending);
    if (!pending) return at_.proposal.dead;
    std::vector<NodeId> out = pending->lost;
    if (at_.recovers) out.insert(out.end(), at_.proposal.dead.begin(), at_.proposal.dead.end());
    return out;
}

void Proposer::decide_alone(const port::Turn& turn) {
    step_ = Step::alone;
    at_.again = port::never;
    at_.exposed = true;
    // The promise and the vote end with the store of the outcome, so they need no store of their own. A value that was
    // voted for earlier goes first, as in any other ring.
    const ledger::Vote& vote = parts_.changes.state().vote;
    Bytes value = at_.own;
    if (vote.epoch == at_.epoch && vote.accepted.round != 0) value = vote.value;
    auto decided = ledger::decode_agreed(value);
    if (!decided) return end(turn, decided.error());
    parts_.learn(turn, std::move(*decided), {},
                 [this, number = at_.number](const port::Turn& later, const Result<void>& outcome) {
                     if (outcome || number != at_.number || step_ != Step::alone) return;
                     // Another decision is being stored: continue from its result.
                     if (outcome.error().code == Code::conflict) return collide(later, {});
                     end(later, outcome);
                 });
}

void Proposer::open_ballot(const port::Turn& turn) {
    step_ = Step::binding;
    at_.again = port::never;
    at_.vote_stored = false;
    const ledger::Vote& vote = parts_.changes.state().vote;
    std::uint64_t known = vote.epoch == at_.epoch ? vote.promised.round : 0;
    // Neither the other voters nor this node promise a ballot that is too far ahead.
    wire::Ballot ballot{std::min(std::max(known, at_.heard_round) + 1, known + round_leap_max), self()};
    at_.round = BallotRound(at_.epoch, ballot, at_.voters, left_out());
    auto verdict = std::make_shared<VoteResult>();
    wire::Prepare prepare{at_.epoch, ballot, at_.mark};
    parts_.changes.ask(
        turn,
        [verdict, prepare, voters = at_.voters](ledger::State& state) {
            return require_granted(promise(state, prepare, voters), *verdict);
        },
        [this, verdict, number = at_.number](const port::Turn& later, const Result<void>& outcome) {
            if (number != at_.number || step_ != Step::binding) return;
            if (outcome) {
                step_ = Step::preparing;
                at_.round.promised(self(), verdict->accepted, verdict->value);
                // Where the others are given up for dead, nobody else needs to answer.
                at_.round.open() ? put_to_vote(later) : say_prepare(later);
            } else if (at_.exposed || (!verdict->granted && outcome.error().code == Code::conflict)) {
                // A value that has votes may be decided, whatever this disk reports: only the deadline ends the
                // attempt.
                collide(later, verdict->promised);
            } else {
                end(later, outcome);
            }
        });
}

void Proposer::say_prepare(const port::Turn& turn) {
    at_.again = turn.now.steady + say_again;
    wire::Prepare asked{at_.epoch, at_.round.ballot(), at_.mark, at_.round.earlier_ballot()};
    if (at_.recovers) asked.lost = at_.proposal.dead;
    std::ranges::sort(asked.lost);
    const wire::Message prepare = std::move(asked);
    for (NodeId voter : at_.voters)
        if (voter != self() && !at_.round.has_promise(voter)) parts_.cluster_view.say(turn, voter, prepare);
}

Result<void> Proposer::promised(const port::Turn& turn, NodeId from, const wire::Promise& promise) {
    if (step_ != Step::preparing || promise.epoch != at_.epoch || promise.ballot != at_.round.ballot()) return {};
    if (!at_.round.asks(from)) return fail(Code::not_authorized, "promise from a node that is not a voter");
    if (!promise.granted) return refused(turn, promise.promised);
    if (promise.accepted.round != 0) {
        if (promise.accepted >= promise.ballot || !at_.round.asks(promise.accepted.node))
            return fail(Code::corrupt,
                        kit::text("invalid promise: it reports a vote for ballot ", promise.accepted.round, " of node ",
                                  kit::hex16(promise.accepted.node.value), ", which is impossible"));
    }
    if (promise.accepted.round != 0 && promise.accepted > at_.round.earlier_ballot()) {
        auto proper = proper_value(parts_.changes.state().agreed, promise.value, at_.mark);
        if (!proper) return fail(Code::corrupt, "invalid promise: " + proper.error().detail);
        if (!at_.recovers && at_.pending.empty() && proper->epoch() != at_.epoch) {
            at_.pending = promise.value;
            open_ballot(turn);
            return {};
        }
    }
    at_.round.promised(from, promise.accepted, promise.value);
    if (at_.round.open()) put_to_vote(turn);
    return {};
}

/// A voter refused the ballot because it has promised a higher one. Fails if that cannot exist.
Result<void> Proposer::refused(const port::Turn& turn, const wire::Ballot& by) {
    const wire::Ballot& own = at_.round.ballot();
    if (by > own && by.round - own.round <= round_leap_max) {
        collide(turn, by);
        return {};
    }
    return fail(Code::corrupt, kit::text("ballot ", own.round, " for epoch ", at_.epoch.value,
                                         " was rejected in favour of ballot ", by.round, ", which is impossible"));
}

/// A minority must not decide an ordinary value, because the removed nodes may have decided another for that epoch. A
/// recovery therefore builds on an accepted value instead of completing it.
Result<void> Proposer::choose_value() {
    const ledger::Agreed& held = parts_.changes.state().agreed;
    const Bytes& earlier = at_.round.earlier();
    const bool is_ordinary_round = !at_.recovers && at_.pending.empty();
    if (at_.round.has_earlier() && (is_ordinary_round || recovery_in(held, earlier))) {
        at_.value = earlier;
        return {};
    }
    if (at_.round.has_earlier() && at_.pending.empty()) {
        const auto accepted = ledger::decode_agreed(earlier);
        // If the edit does not fit that value, the value is among the changes that the recovery loses.
        if (!accepted || !make_value(*accepted))
            if (auto made = make_value(held); !made) return made;
    }
    at_.value = at_.pending.empty() ? at_.own : at_.pending;
    return {};
}

void Proposer::put_to_vote(const port::Turn& turn) {
    kit::invariant(at_.round.open(), "a value is put to the vote only after a quorum of promises");
    // The promises may have waited in the sockets while this node was paused.
    if (turn.now.steady >= at_.proposal.deadline) return end(turn, too_late());
    if (auto chosen = choose_value(); !chosen) return end(turn, chosen);
    if (at_.value.empty()) return end(turn, {});
    if (at_.value == at_.own) at_.exposed = true;
    step_ = Step::voting;
    at_.next_voter = 0;
    at_.passes = 0;
    say_accept(turn);
}

/// Sends the value to the voters that have not accepted it, over several turns if the budget requires that.
void Proposer::say_accept(const port::Turn& turn) {
    at_.again = turn.now.steady + say_again;
    if (at_.next_voter == 0 && !at_.vote_stored && !at_.round.has_vote(self())) vote_myself(turn);
    if (step_ != Step::voting) return;
    for (; at_.next_voter < at_.voters.size(); ++at_.next_voter) {
        const NodeId voter = at_.voters[at_.next_voter];
        if (voter == self() || at_.round.has_vote(voter)) continue;
        if (!parts_.budget.try_charge(turn.now.steady, at_.value.size())) {
            at_.again = parts_.budget.renewed();
            return;
        }
        parts_.cluster_view.say(turn, voter, wire::Accept{at_.epoch, at_.round.ballot(), at_.mark, at_.value});
    }
    at_.next_voter = 0;
    // On a network that is slower than the budget, the last pass is still queued, and another would only delay it.
    const Duration pass = parts_.budget.time_for(at_.value.size(), at_.voters.size());
    at_.again = at_.again + Duration{pass.us << std::min(at_.passes++, repeat_doublings)};
}

/// This node's vote is one of many: if its disk fails, a majority of the others is enough.
void Proposer::vote_myself(const port::Turn& turn) {
    at_.vote_stored = true;
    auto verdict = std::make_shared<VoteResult>();
    auto value = std::make_shared<Bytes>(at_.value);
    parts_.changes.ask(
        turn,
        [verdict, value, epoch = at_.epoch, ballot = at_.round.ballot(), mark = at_.mark](ledger::State& state) {
            return require_granted(accept(state, wire::Accept{epoch, ballot, mark, *value}), *verdict);
        },
        [this, verdict, number = at_.number, ballot = at_.round.ballot()](const port::Turn& later,
                                                                          const Result<void>& outcome) {
            if (number != at_.number || ballot != at_.round.ballot()) return;
            at_.vote_stored = false;
            if (step_ != Step::voting) return;
            if (outcome) {
                at_.round.accepted(self());
                counted(later);
            } else if (verdict->promised.round != 0) {
                collide(later, verdict->promised);
            }
        });
}

Result<void> Proposer::accepted(const port::Turn& turn, NodeId from, const wire::Accepted& accepted) {
    if (step_ != Step::voting || accepted.epoch != at_.epoch || accepted.ballot != at_.round.ballot()) return {};
    if (!at_.round.asks(from)) return fail(Code::not_authorized, "vote from a node that is not a voter");
    if (!accepted.granted) return refused(turn, accepted.promised);
    at_.round.accepted(from);
    counted(turn);
    return {};
}

void Proposer::counted(const port::Turn& turn) {
    if (!at_.round.decided()) return;
    step_ = Step::learning;
    see_decided(turn);
}

void Proposer::see_decided(const port::Turn& turn) {
    kit::invariant(at_.round.decided(), "a value is learned only after a quorum of votes");
    at_.again = turn.now.steady + say_again;
    auto decided = ledger::decode_agreed(at_.value);
    if (!decided) return end(turn, decided.error());
    Decision decision{at_.round.ballot(), at_.voters};
    if (at_.passes == 0) decision.offered.resize(at_.next_voter);
    parts_.learn(turn, std::move(*decided), std::move(decision), [](const port::Turn&, const Result<void>&) {});
}

void Proposer::collide(const port::Turn& turn, const wire::Ballot& with) {
    at_.heard_round = std::max(at_.heard_round, with.round);
    at_.collisions = std::min(at_.collisions + 1, pause_doublings);
    std::uint64_t span = static_cast<std::uint64_t>(pause_least.us) << at_.collisions;
    step_ = Step::pausing;
    at_.again = turn.now.steady + pause_least + microseconds(static_cast<std::int64_t>(parts_.random.next() % span));
}

void Proposer::learned(const port::Turn& turn, const ledger::Agreed& now) {
    if (step_ == Step::idle || now.epoch() < at_.epoch) return;
    if (at_.proposal.kind != Proposal::Kind::edit) return end(turn, {});
    bool own = (now.epoch() == at_.epoch || at_.recovers) && !at_.own.empty() && now.stamp == at_.stamp;
    if (own) return end(turn, {});
    if (now.epoch() > at_.epoch && at_.exposed) {
        return end(turn, fail(Code::timed_out,
                              kit::text("the cluster has advanced to epoch ", now.epoch().value,
                                        ", and it is unknown whether this change was applied in epoch ",
                                        at_.epoch.value, ". Check the result, and retry if it was not applied")));
    }
    at_.collisions = 0;
    attempt(turn);
}

void Proposer::pump(const port::Turn& turn) {
    give_up_late(turn);
    if (step_ == Step::idle) return;
    if (turn.now.steady >= at_.proposal.deadline) return end(turn, too_late());
    if (turn.now.steady < at_.again) return;
    if (step_ == Step::pausing) return attempt(turn);
    if (step_ == Step::preparing) return say_prepare(turn);
    if (step_ == Step::voting) return say_accept(turn);
    if (step_ == Step::learning) see_decided(turn);
}

void Proposer::close(const port::Turn& turn, bool last) {
    const Error nothing = fail(Code::closed, "this node is stopping; the change was not started");
    for (Proposal& proposal : std::exchange(waiting_, {})) proposal.then(turn, nothing);
    if (step_ == Step::idle || (step_ == Step::alone && !last)) return;
    constexpr const char* unknown =
        "this node is stopping; the change may still take effect, so check before you retry";
    end(turn, at_.exposed ? fail(Code::timed_out, unknown) : nothing);
}

Error Proposer::too_late() const {
    const std::string epoch = kit::text("epoch ", at_.epoch.value);
    constexpr View slow_disk = ": this node's disk is too slow";
    if (step_ == Step::alone)
        return fail(Code::timed_out,
                    kit::text(epoch, " was not stored in time, but the change may still take effect", slow_disk));
    if (step_ == Step::binding && !at_.exposed)
        return fail(Code::unavailable, kit::text("the change was not started in ", epoch, slow_disk));
    std::vector<NodeId> waited_for;
    for (NodeId voter : at_.voters) {
        bool said = step_ == Step::preparing ? at_.round.has_promise(voter) : at_.round.has_vote(voter);
        if (voter != self() && !said) waited_for.push_back(voter);
    }
    const std::string silent = parts_.cluster_view.names(waited_for);
    if (at_.exposed) {
        return fail(Code::timed_out, kit::text(epoch, " was not committed in time; the change may still take effect",
                                               silent.empty() ? "" : "; no response from ", silent));
    }
    if (at_.recovers)
        return fail(Code::unavailable,
                    kit::text("the recovery was not started: every remaining node must respond, and must itself find "
                              "the removed nodes down",
                              silent.empty() ? "" : "; no agreement from ", silent));
    return fail(Code::unavailable,
                kit::text("the change was not started in ", epoch, ": a majority of the ", at_.voters.size(),
                          " voters must respond", silent.empty() ? "" : "; no response from ", silent));
}

void Proposer::end(const port::Turn& turn, const Result<void>& outcome) {
    Then then = std::move(at_.proposal.then);
    at_ = Attempt{};
    at_.number = ++attempts_;
    step_ = Step::idle;
    if (then) then(turn, outcome);
    next(turn);
}

Instant Proposer::due() const {
    Instant out = port::never;
    for (const Proposal& proposal : waiting_) out = std::min(out, proposal.deadline);
    if (step_ == Step::idle) return out;
    // While this node's own ledger stores, there is nothing to send again.
    const bool says =
        step_ == Step::pausing || step_ == Step::preparing || step_ == Step::voting || step_ == Step::learning;
    return std::min({out, says ? at_.again : port::never, at_.proposal.deadline});
}

}  // namespace ashlar::consensus
