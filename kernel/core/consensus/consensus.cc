#include "consensus/consensus.h"

#include <memory>
#include <set>
#include <utility>

#include "consensus/acceptor.h"
#include "kit/text.h"
#include "wire/codec.h"

namespace ashlar::consensus {
namespace {

constexpr Duration ask_pause = milliseconds(200);
/// A state is sent to the same node again after this time: if it is still behind, it asks again.
constexpr Duration give_pause = milliseconds(200);
/// A bound for false claims: epochs are made by operators and node replacements, so no node can have missed so many.
constexpr std::uint64_t epoch_leap_max = std::uint64_t{1} << 24;
/// How long a problem stays in the status after its last occurrence. A lasting one occurs again before that.
constexpr Duration other_ring_lasts = seconds(130);
constexpr Duration not_among_lasts = seconds(10);
constexpr Duration unserved_lasts = seconds(130);

}  // namespace

Consensus::Consensus(Parts parts)
    : parts_(std::move(parts)),
      proposer_({parts_.changes, parts_.cluster_view, parts_.random, parts_.log,
                 [this](const port::Turn& turn, const ledger::Agreed& decided, Then then) {
                     learn(turn, decided, true, std::move(then));
                 }}),
      counters_{parts_.meter.metric("ashlar_consensus_refusals_total", "Consensus messages that this node rejected.",
                                    "accord_refused"),
                parts_.meter.metric(
                    "ashlar_consensus_invariant_violations_total",
                    "Times that two nodes had different cluster metadata for the same epoch, which indicates a bug.",
                    "consensus_invariant_violations", "accord_broken_truths")} {}

void Consensus::propose(const port::Turn& turn, Edit edit, Instant deadline, Then then, std::vector<NodeId> dead) {
    if (deadline <= Instant{}) deadline = turn.now.steady + parts_.rules.usual_deadline;
    proposer_.propose(turn,
                      Proposal{Proposal::Kind::edit, std::move(edit), {}, deadline, std::move(then), std::move(dead)});
}

void Consensus::hear(const port::Turn& turn, NodeId from, const wire::Promise& promise) {
    refuse(turn, from, proposer_.promised(turn, from, promise));
}

void Consensus::hear(const port::Turn& turn, NodeId from, const wire::Accepted& said) {
    refuse(turn, from, proposer_.accepted(turn, from, said));
}

void Consensus::hear(const port::Turn& turn, NodeId from, const wire::StateRequest& ask) {
    if (ask.have < state().agreed.epoch()) give(turn, from);
    if (ask.have > state().agreed.epoch()) catch_up(turn, from);
}

/// Counts the refusal. Logs it if an honest node cannot have sent the message.
void Consensus::refuse(const port::Turn& turn, NodeId from, const Result<void>& heard) {
    if (heard) return;
    counters_.refused.add();
    const Code code = heard.error().code;
    if (code != Code::corrupt && code != Code::not_authorized) return;
    const std::string name = parts_.cluster_view.name(from);
    write(turn, code == Code::corrupt ? LogLevel::error : LogLevel::warn, name,
          kit::text("consensus message from ", name, " rejected: ", heard.error().detail));
}

bool Consensus::timely(const port::Turn& turn, NodeId from, Epoch epoch) {
    Epoch held = state().agreed.epoch();
    if (epoch <= held) give(turn, from);
    if (epoch.value > held.value + 1) catch_up(turn, from);
    if (epoch.value != held.value + 1) return false;
    if (held.value == 0 || is_voter(state().agreed, from)) return true;
    // Refused here, so that it does not wait for the ledger.
    refuse(turn, from, fail(Code::not_authorized, "vote request from a node that is not a voter"));
    return false;
}

void Consensus::hear(const port::Turn& turn, NodeId from, const wire::Prepare& asked) {
    if (asked.ballot.node != from || !timely(turn, from, asked.epoch)) return;
    const ledger::Vote& vote = state().vote;
    if (vote.epoch == asked.epoch && vote.promised == asked.ballot && vote.voters == asked.voters) {
        // Promised before, and durable: the response was lost.
        return say_to(turn, from, wire::Promise{asked.epoch, asked.ballot, true, {}, vote.accepted, vote.value});
    }
    if (!preparing_.insert(from).second) return;  // one at a time: the node will ask again
    auto verdict = std::make_shared<VoteResult>();
    parts_.changes.ask(
        turn,
        [verdict, asked, founders = founders_](ledger::State& at) {
            return require_granted(promise(at, asked, founders), *verdict);
        },
        [this, verdict, asked, from](const port::Turn& later, const Result<void>& outcome) {
            preparing_.erase(from);
            if (!outcome && verdict->promised.round == 0) return refuse(later, from, outcome);
            if (!outcome && verdict->granted) return;  // not durable, so not sent
            say_to(later, from,
                   wire::Promise{asked.epoch, asked.ballot, verdict->granted, verdict->promised, verdict->accepted,
                                 verdict->value});
        });
}

void Consensus::hear(const port::Turn& turn, NodeId from, const wire::Accept& asked) {
    if (asked.ballot.node != from || !timely(turn, from, asked.epoch)) return;
    const ledger::Vote& vote = state().vote;
    if (vote.epoch == asked.epoch && vote.accepted == asked.ballot && vote.value == asked.value) {
        return say_to(turn, from, wire::Accepted{asked.epoch, asked.ballot, true, {}});
    }
    const bool bound = asked.epoch.value > 1 || (vote.epoch == asked.epoch && vote.voters == asked.voters);
    if (!bound)
        return refuse(turn, from, fail(Code::unsupported, "vote request for a ballot that this node has not promised"));
    if (!voting_.insert(from).second) return;
    auto verdict = std::make_shared<VoteResult>();
    auto value = std::make_shared<Bytes>(asked.value);
    parts_.changes.ask(
        turn,
        [verdict, value, asked](ledger::State& at) {
            wire::Accept kept = asked;
            kept.value = *value;
            return require_granted(accept(at, kept), *verdict);
        },
        [this, verdict, from, epoch = asked.epoch, ballot = asked.ballot](const port::Turn& later,
                                                                          const Result<void>& outcome) {
            voting_.erase(from);
            if (!outcome && verdict->promised.round == 0) return refuse(later, from, outcome);
            if (!outcome && verdict->granted) return;
            say_to(later, from, wire::Accepted{epoch, ballot, verdict->granted, verdict->promised});
        });
}

void Consensus::hear(const port::Turn& turn, NodeId from, const wire::PushState& given) {
    const ledger::Agreed& held = state().agreed;
    auto agreed = ledger::decode_agreed(given.state);
    if (!agreed) return refuse(turn, from, fail(Code::corrupt, agreed.error().detail));
    if (agreed->epoch() != given.epoch || given.epoch.value == 0)
        return refuse(turn, from, fail(Code::corrupt, "the cluster metadata does not have the announced epoch"));
    if (held.epoch().value != 0 && agreed->origin != held.origin) {
        counters_.refused.add();
        return say(turn, other_ring_lasts,
                   kit::text(parts_.cluster_view.name(from),
                             " belongs to a different cluster with the same cluster.name: rename one of the two "
                             "clusters, or start that node with an empty data directory"));
    }
    if (agreed->epoch() < held.epoch()) return;
    // The sender must be in one of the two rings. A node that has left knows what its last ring decided.
    if (held.member(from) == nullptr && agreed->member(from) == nullptr)
        return refuse(turn, from,
                      fail(Code::not_authorized, "cluster metadata from a node that is not a cluster member"));
    if (given.epoch.value - held.epoch().value > epoch_leap_max)
        return refuse(turn, from,
                      fail(Code::corrupt, kit::text("implausible epoch ", given.epoch.value, ": this node is at epoch ",
                                                    held.epoch().value)));
    if (agreed->epoch() == held.epoch()) {
        if (given.state == ledger::encode_agreed(held)) return;
        counters_.broken.add();
        return write(turn, LogLevel::error, "consensus invariant",
                     kit::text("consensus invariant violated: ", parts_.cluster_view.name(from),
                               " and this node have different cluster metadata for epoch ", given.epoch.value,
                               ". The other node's metadata was rejected; please report this bug"));
    }
    if (held.epoch().value == 0 && agreed->member(state().node) == nullptr) {
        return say(turn, not_among_lasts,
                   kit::text("this node is not a member of the cluster (", agreed->ring.members.size(),
                             " nodes, epoch ", given.epoch.value, "): ",
                             prospects(*agreed, parts_.cluster_view.all(), parts_.cluster_view.self(),
                                       parts_.rules.replace_dead_node_after)));
    }
    learn(turn, *agreed, false, [](const port::Turn&, const Result<void>&) {});
}

void Consensus::learn(const port::Turn& turn, const ledger::Agreed& decided, bool tell, Then then) {
    if (decided.epoch() <= learning_)
        return then(turn, fail(Code::conflict, "this node is already storing this epoch or a newer one"));
    if (parts_.check)
        if (auto served = parts_.check(decided); !served) {
            say(turn, unserved_lasts, served.error().detail);
            return then(turn, served.error());
        }
    learning_ = decided.epoch();
    auto before = std::make_shared<ledger::Agreed>();
    auto now = std::make_shared<const ledger::Agreed>(decided);
    parts_.changes.ask(
        turn,
        [this, before, now](ledger::State& at) -> Result<void> {
            if (now->epoch() <= at.agreed.epoch())
                return fail(Code::conflict, "this node already has this epoch or a newer one");
            *before = at.agreed;
            const bool empty = joins_without_data(at, *now);
            tables::OwnershipChange change;
            if (at.agreed.epoch().value != 0 && parts_.ownership_change)
                change = parts_.ownership_change(at.agreed, *now);
            if (change.reads_more)
                if (auto begun = ledger::begin_actor(at); !begun) return begun;
            ledger::learn(at, *now);
            if (empty) ledger::open_gap(at, TokenRange{});
            for (const ledger::Gap& gap : change.to_fill) ledger::open_gap(at, gap);
            return {};
        },
        [this, before, now, tell, then = std::move(then)](const port::Turn& later, const Result<void>& outcome) {
            if (learning_ == now->epoch()) learning_ = Epoch{};
            if (outcome) {
                problem_.what.clear();
                parts_.cluster_view.self().epoch = now->epoch();
                parts_.cluster_view.self().known = 0;
                parts_.cluster_view.self().expect = 0;
                parts_.log.write(LogLevel::info, kit::text("epoch ", now->epoch().value, ": ", now->ring.members.size(),
                                                           " members, ", now->tables.size(), " tables"));
                parts_.decided(later, *before, *now);
                if (tell) tell_all(later, *before, *now);
                proposer_.learned(later, *now);
            }
            then(later, outcome);
        });
}

void Consensus::tell_all(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now) {
    std::set<NodeId> all;
    for (const ledger::Agreed* state : {&before, &now})
        for (const Member& member : state->members()) all.insert(member.node);
    all.erase(state().node);
    Bytes bytes = ledger::encode_agreed(now);
    for (NodeId node : all) say_to(turn, node, wire::PushState{now.epoch(), bytes});
}

void Consensus::catch_up(const port::Turn& turn, NodeId who) {
    // Separate timers, so that a node outside the ring cannot keep this one from asking a member.
    const bool member = state().agreed.member(who) != nullptr;
    Instant& last = member ? asked_at_ : stranger_asked_at_;
    if (turn.now.steady - last < ask_pause) return;
    last = turn.now.steady;
    say_to(turn, who, wire::StateRequest{state().agreed.epoch()});
}

void Consensus::give(const port::Turn& turn, NodeId who) {
    if (given_.size() > wire::members_max) given_.clear();
    auto [at, first] = given_.try_emplace(who);
    const bool again = !first && at->second.what == state().agreed.epoch();
    if (again && turn.now.steady - at->second.since < give_pause) return;
    at->second = {state().agreed.epoch(), turn.now.steady};
    Bytes bytes = ledger::encode_agreed(state().agreed);
    say_to(turn, who, wire::PushState{state().agreed.epoch(), bytes});
}

void Consensus::pump(const port::Turn& turn) {
    proposer_.pump(turn);
    if (turn.now.steady < look_at_) return;
    // A problem that was not reported again is over.
    if (turn.now.steady >= problem_.since) problem_.what.clear();
    look_at_ = turn.now.steady + parts_.rules.tick;
    look_around(turn);
    finish_old_votes(turn);
}

void Consensus::say(const port::Turn& turn, Duration lasts, std::string problem) {
    write(turn, LogLevel::warn, "problem", problem);
    problem_ = {std::move(problem), turn.now.steady + lasts};
}

void Consensus::write(const port::Turn& turn, LogLevel level, std::string_view topic, std::string_view words) {
    if (auto line = said_.say(topic, words, turn.now.steady)) parts_.log.write(level, *line);
}

void Consensus::say_to(const port::Turn& turn, NodeId who, const wire::Message& message) {
    parts_.cluster_view.say(turn, who, message);
}

Instant Consensus::due() const {
    return std::min(proposer_.due(), look_at_);
}

}  // namespace ashlar::consensus
