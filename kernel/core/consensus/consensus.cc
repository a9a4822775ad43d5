#include "consensus/consensus.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "consensus/acceptor.h"
#include "kit/text.h"

namespace ashlar::consensus {
namespace {

constexpr Duration unserved_lasts = seconds(130);

/// Builds a Paxos promise. It omits the accepted value if the proposer already has that value or a newer one.
wire::Promise promise_for(const wire::Prepare& asked, const wire::Ballot& accepted, View value) {
    return {asked.epoch, asked.ballot, true, {}, accepted, accepted > asked.known ? value : View()};
}

}  // namespace

Consensus::Consensus(Parts parts)
    : parts_(std::move(parts)),
      budget_(parts_.rules.bytes_per_window),
      proposer_({parts_.changes, parts_.cluster_view, parts_.random, parts_.log, budget_, parts_.rules.compact_from,
                 parts_.rules.leap,
                 [this](const port::Turn& turn, ledger::Agreed decided, Decision decision, Then then) {
                     learn(turn, std::move(decided), std::move(decision), std::move(then));
                 },
                 parts_.is_serial}),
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

/// Counts a rejected message, and logs it if a correct node cannot have sent it.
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
    if (epoch.value != held.value + 1 || is_removing(from)) return false;
    if (held.value == 0 || is_voter(state().agreed, from)) return true;
    // A request from a non-voter is rejected here, before it is queued behind writes of the node metadata.
    refuse(turn, from, fail(Code::not_authorized, "vote request from a node that is not a voter"));
    return false;
}

bool Consensus::is_removing(NodeId node) const {
    const auto accepted = recovery_in(state().agreed, state().vote.value);
    return accepted && std::ranges::binary_search(accepted->lost, node);
}

bool Consensus::confirms_loss(const port::Turn& turn, NodeId from, const std::vector<NodeId>& lost) {
    std::vector<NodeId> running;
    for (const PeerView& seen : parts_.cluster_view.all())
        if (seen.state != PeerState::down && std::ranges::binary_search(lost, seen.entry->node))
            running.push_back(seen.entry->node);
    if (running.empty()) return true;
    write(turn, LogLevel::warn, "recovery",
          kit::text("refusing the recovery that ", parts_.cluster_view.name(from),
                    " proposes, because it would remove nodes that this node can still reach: ",
                    parts_.cluster_view.names(running)));
    return false;
}

void Consensus::hear(const port::Turn& turn, NodeId from, const wire::Prepare& asked) {
    if (asked.ballot.node != from || !timely(turn, from, asked.epoch)) return;
    if (!asked.lost.empty() && !confirms_loss(turn, from, asked.lost)) return;
    const ledger::Vote& vote = state().vote;
    rival_at_ = turn.now.steady;
    if (vote.epoch == asked.epoch && vote.promised == asked.ballot && vote.voters == asked.voters) {
        // This promise is already durable, so the earlier response must have been lost.
        return send_to_peer(turn, from, promise_for(asked, vote.accepted, vote.value));
    }
    if (!preparing_.insert(from).second) return;  // The sender's previous request is still pending. It will retry.
    auto verdict = std::make_shared<VoteResult>();
    parts_.changes.ask(
        turn,
        [verdict, asked, founders = founders_](ledger::State& at) {
            return require_granted(promise(at, asked, founders), *verdict);
        },
        [this, verdict, asked, from](const port::Turn& later, const Result<void>& outcome) {
            preparing_.erase(from);
            if (!outcome && verdict->promised.round == 0) return refuse(later, from, outcome);
            if (!outcome && verdict->granted) return;  // A promise that is not durable must not be sent.
            wire::Promise answer = promise_for(asked, verdict->accepted, verdict->value);
            answer.granted = verdict->granted;
            answer.promised = verdict->promised;
            send_to_peer(later, from, answer);
        });
}

void Consensus::hear(const port::Turn& turn, NodeId from, const wire::Accept& asked) {
    if (asked.ballot.node != from || !timely(turn, from, asked.epoch)) return;
    const ledger::Vote& vote = state().vote;
    if (vote.epoch == asked.epoch && vote.accepted == asked.ballot && vote.value == asked.value) {
        return send_to_peer(turn, from, wire::Accepted{asked.epoch, asked.ballot, true, {}});
    }
    const bool bound = asked.epoch.value > 1 || (vote.epoch == asked.epoch && vote.voters == asked.voters);
    if (!bound)
        return refuse(turn, from, fail(Code::unsupported, "vote request for a ballot that this node has not promised"));
    if (!voting_.insert(from).second) return;
    auto verdict = std::make_shared<VoteResult>();
    auto value = std::make_shared<const Bytes>(asked.value);
    offer_ = {asked.epoch, asked.ballot, value};
    rival_at_ = turn.now.steady;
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
            send_to_peer(later, from, wire::Accepted{epoch, ballot, verdict->granted, verdict->promised});
        });
}

void Consensus::learn(const port::Turn& turn, ledger::Agreed decided, std::optional<Decision> decision, Then then) {
    if (decided.epoch() <= learning_)
        return then(turn, fail(Code::conflict, "this node is already storing this epoch or a newer one"));
    if (parts_.check)
        if (auto served = parts_.check(decided); !served) {
            report_problem(turn, unserved_lasts, served.error().detail);
            return then(turn, served.error());
        }
    learning_ = decided.epoch();
    auto now = std::make_shared<const ledger::Agreed>(std::move(decided));
    if (parts_.preparation == nullptr) return store(turn, now, std::move(decision), std::move(then));
    parts_.preparation->prepare(
        turn, *now,
        [this, now, decision, then = std::move(then)](const port::Turn& later, std::shared_ptr<const void> prepared) {
            store(later, now, decision,
                  [prepared, then](const port::Turn& last, const Result<void>& outcome) { then(last, outcome); });
        });
}

void Consensus::store(const port::Turn& turn, const std::shared_ptr<const ledger::Agreed>& now,
                      std::optional<Decision> decision, Then then) {
    auto before = std::make_shared<ledger::Agreed>();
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
        [this, before, now, decision = std::move(decision), then = std::move(then)](const port::Turn& later,
                                                                                    const Result<void>& outcome) {
            if (learning_ == now->epoch()) learning_ = Epoch{};
            if (outcome) {
                problem_.what.clear();
                offer_ = {};
                rival_at_ = Instant{INT64_MIN / 2};
                parts_.cluster_view.self().epoch = now->epoch();
                parts_.cluster_view.self().known = 0;
                parts_.cluster_view.self().expect = 0;
                parts_.log.write(LogLevel::info, kit::text("epoch ", now->epoch().value, ": ", now->ring.members.size(),
                                                           " members, ", now->tables.size(), " tables"));
                if (before->epoch().value != 0 && now->recoveries.size() > before->recoveries.size())
                    parts_.log.write(LogLevel::warn,
                                     kit::text("the cluster has recovered from the loss of its majority after epoch ",
                                               now->recoveries.back().after.value, " by force-removing ",
                                               parts_.cluster_view.names(now->recoveries.back().lost)));
                parts_.decided(later, *before, *now);
                if (decision) announce_decision(later, *before, *now, *decision);
                proposer_.learned(later, *now);
            }
            then(later, outcome);
        });
}

void Consensus::pump(const port::Turn& turn) {
    // Voters need the current metadata before they can vote on the next epoch, so the metadata is sent first.
    send_states(turn);
    proposer_.pump(turn);
    if (turn.now.steady < look_at_) return;
    // A problem disappears from the status unless it is reported again before it expires.
    if (turn.now.steady >= problem_.since) problem_.what.clear();
    look_at_ = turn.now.steady + parts_.rules.tick;
    check_roster(turn);
    finish_old_votes(turn);
}

void Consensus::report_problem(const port::Turn& turn, Duration lasts, std::string problem) {
    write(turn, LogLevel::warn, "problem", problem);
    problem_ = {std::move(problem), turn.now.steady + lasts};
}

void Consensus::write(const port::Turn& turn, LogLevel level, std::string_view topic, std::string_view words) {
    if (auto line = said_.say(topic, words, turn.now.steady)) parts_.log.write(level, *line);
}

void Consensus::send_to_peer(const port::Turn& turn, NodeId who, const wire::Message& message) {
    parts_.cluster_view.say(turn, who, message);
}

Instant Consensus::due() const {
    return std::min({proposer_.due(), look_at_, owed_.empty() ? port::never : budget_.renewed()});
}

}  // namespace ashlar::consensus
