// Watches gossip for events that concern consensus: nodes with newer metadata, nodes that can form a new cluster, and
// members to replace. It also completes votes that have no outcome.
#include <algorithm>
#include <bit>
#include <utility>

#include "consensus/acceptor.h"
#include "consensus/consensus.h"
#include "kit/text.h"
#include "ledger/agreed_machines.h"

namespace ashlar::consensus {
namespace {

/// If the initial nodes see different sets of nodes for this long, the operator is warned.
constexpr Duration apart_too_long = seconds(10);
constexpr Duration challenge_pause = seconds(60);
/// A proposer gets this long, plus the time to send its value, before another node makes a competing proposal.
constexpr Duration proposer_time = seconds(2);

/// Returns how long this node waits before it proposes, if `nodes` nodes with lower IDs may propose first. The wait is
/// about proposer_time * log2(nodes + 1), so it stays short even in a large cluster.
Duration wait_behind(std::size_t nodes) {
    const std::size_t place = nodes + 1, floor = std::bit_floor(place);
    const std::size_t steps = static_cast<std::size_t>(std::countr_zero(floor)) * floor + place - floor;
    return Duration{proposer_time.us * static_cast<std::int64_t>(steps) / static_cast<std::int64_t>(floor)};
}

std::vector<NodeId> ids_of(const std::vector<Member>& members) {
    std::vector<NodeId> out;
    for (const Member& member : members) out.push_back(member.node);
    return out;
}

}  // namespace

bool Consensus::has_turn(Instant now, Instant since) const {
    const Instant turn = since + wait_behind(living_before_);
    // Wait for another node's proposal only for a limited time, because that node may keep failing.
    return now >= turn && (now - rival_at_ >= proposer_time || now - turn >= parts_.rules.usual_deadline);
}

/// Requests newer metadata if gossip shows that a node has some, and counts the live members with lower IDs.
void Consensus::find_newer_state(const port::Turn& turn, const std::vector<PeerView>& seen) {
    const ledger::Agreed& held = state().agreed;
    std::vector<NodeId> newer, newer_outside, strangers;
    living_before_ = 0;
    auto in_ring = held.ring.members.begin();
    for (const PeerView& peer : seen) {
        const NodeId node = peer.entry->node;
        if (peer.state == PeerState::down || node == state().node) continue;
        while (in_ring != held.ring.members.end() && in_ring->node < node) ++in_ring;
        const bool member = (in_ring != held.ring.members.end() && in_ring->node == node) ||
                            (held.member(node) != nullptr && !held.has_lost(node));
        if (node < state().node && (member || held.epoch().value == 0)) ++living_before_;
        if (!member && peer.entry->epoch.value != 0) strangers.push_back(node);
        if (peer.entry->epoch > held.epoch()) (member ? newer : newer_outside).push_back(node);
    }
    // Members are asked in preference to other nodes, which may belong to a different cluster.
    if (newer.empty()) newer = std::move(newer_outside);
    if (!newer.empty()) {
        catch_up(turn, newer[parts_.random.next() % newer.size()]);
    } else if (!strangers.empty() && turn.now.steady - challenged_at_ >= challenge_pause) {
        // Ask a running non-member for its metadata, which shows whether it was removed or is from another cluster.
        challenged_at_ = turn.now.steady;
        send_to_peer(turn, strangers[next_stranger_++ % strangers.size()], wire::StateRequest{Epoch{0}});
    }
}

void Consensus::warn_of_removal(const port::Turn& turn) {
    const ledger::Agreed& held = state().agreed;
    const Duration looks = parts_.rules.tick + parts_.rules.tick;
    if (held.has_lost(state().node)) return report_problem(turn, looks, std::string(lost_node_words));
    if (held.epoch().value != 0 && held.member(state().node) == nullptr)
        report_problem(
            turn, looks,
            kit::text("this node has been removed from the cluster, or was replaced while it was down (epoch ",
                      held.epoch().value,
                      "). It owns no partitions, its data is unused, and it only forwards requests. To rejoin, "
                      "restart it with an empty data directory"));
}

void Consensus::check_roster(const port::Turn& turn) {
    const ledger::Agreed& held = state().agreed;
    if (parts_.cluster_view.self().epoch != held.epoch()) parts_.cluster_view.self().epoch = held.epoch();
    const std::vector<PeerView> seen = parts_.cluster_view.all();
    find_newer_state(turn, seen);
    warn_of_removal(turn);
    founders_.clear();
    if (held.epoch().value == 0 && parts_.rules.joins)
        await_ring(turn, seen);
    else if (held.epoch().value == 0)
        found(turn, find_founders(seen, parts_.rules.expect));
    if (parts_.rules.replace_dead_node_after.us != 0 && held.member(state().node) != nullptr &&
        !held.has_lost(state().node))
        propose_replacement(turn, seen);
}

/// Proposes that a node with an empty disk replaces the down member of its name. A duplicate proposal just fails.
void Consensus::propose_replacement(const port::Turn& turn, const std::vector<PeerView>& seen) {
    auto now = find_replacement(state().agreed, seen, state().addresses);
    if (now != replacement_.what || !now) {
        replacement_.what = now;
        replacement_.since = turn.now.steady;
        return;
    }
    if (!has_turn(turn.now.steady, replacement_.since + parts_.rules.replace_dead_node_after) || !proposer_.idle())
        return;
    replacement_.since = turn.now.steady;
    const std::uint8_t needed = ledger::protocol_of(state().agreed);
    for (const PeerView& peer : seen)
        if (peer.entry->node == now->now.node && peer.entry->protocol_max < needed)
            return parts_.log.write(
                LogLevel::error,
                kit::text(peer.entry->name,
                          " has returned with an empty data directory, but runs an older version that cannot read this "
                          "cluster's data: upgrade it, and it will rejoin automatically"));
    parts_.log.write(LogLevel::warn, kit::text(parts_.cluster_view.name(now->now.node),
                                               " has returned with an empty data directory and replaces node ",
                                               kit::hex16(now->was.value), ", which is down"));
    propose(
        turn, [who = *now](ledger::Agreed& at) { return replace_member(at, who); }, Instant{},
        [](const port::Turn&, const Result<void>&) {});
}

/// Warns a joining node's operator if no member responds. Once a member does, prospects() explains any further wait.
void Consensus::await_ring(const port::Turn& turn, const std::vector<PeerView>& seen) {
    const bool is_heard = std::ranges::any_of(
        seen, [](const PeerView& peer) { return peer.state != PeerState::down && peer.entry->epoch.value != 0; });
    if (!is_heard)
        report_problem(turn, parts_.rules.tick + parts_.rules.tick,
                       "this node is waiting to join a cluster (cluster.join), but no cluster member responds: check "
                       "cluster.seeds and the firewall");
}

void Consensus::found(const port::Turn& turn, const Founders& seen) {
    const Duration looks = parts_.rules.tick + parts_.rules.tick;
    wire::RosterEntry& self = parts_.cluster_view.self();
    // Only the hash of a complete list is gossiped, because each change of it makes all nodes fetch this node's entry.
    self.known = seen.complete ? seen.mark : 0;
    self.expect = parts_.rules.expect;
    const ledger::Vote& vote = state().vote;
    bool bound = vote.epoch.value == 1;
    // A vote commits this node to a list of initial nodes for ever, so a list with a problem is not used.
    if (seen.complete && seen.problem.empty()) founders_ = ids_of(seen.founders);
    if (!seen.problem.empty()) report_problem(turn, looks, seen.problem);
    const bool is_apart = seen.complete && seen.problem.empty() && !seen.apart.empty();
    if (is_apart != disagreeing_.what) disagreeing_ = {is_apart, turn.now.steady};
    if (is_apart && turn.now.steady - disagreeing_.since >= apart_too_long) {
        report_problem(
            turn, looks,
            kit::text("cannot form the cluster: all ", parts_.rules.expect,
                      " nodes (cluster.initial_size) are up, but ", seen.apart,
                      " and this node do not see the same set of nodes. Run `ashlar status` on each to see which nodes "
                      "it cannot reach or rejects"));
    }
    if (bound && seen.complete && vote.voters != seen.mark) {
        report_problem(
            turn, looks,
            "cannot form the cluster: this node has already voted for a different set of initial nodes. If one of "
            "those nodes is permanently gone, stop all nodes, empty their data directories (they hold no data yet) and "
            "start them again");
    }
    if (!seen.ready || seen.mark != settled_.what) {
        settled_.what = seen.ready ? seen.mark : 0;
        settled_.since = turn.now.steady;
        return;
    }
    if (turn.now.steady - settled_.since < parts_.rules.settled) return;
    if (!seen.problem.empty() || !proposer_.idle() || seen.founders.front().node != state().node) return;
    Proposal proposal;
    proposal.kind = Proposal::Kind::found;
    proposal.founders = founders_;
    proposal.deadline = turn.now.steady + parts_.rules.usual_deadline;
    proposal.edit = [this, members = seen.founders, machines = seen.machines](ledger::Agreed& at) -> Result<void> {
        auto first = parts_.first(members);
        if (!first) return first.error();
        at = std::move(*first);
        ledger::name_machines(at, machines);
        return {};
    };
    proposal.then = [this](const port::Turn& later, const Result<void>& outcome) {
        if (!outcome)
            report_problem(later, parts_.rules.usual_deadline,
                           "the cluster has not formed yet: " + outcome.error().detail);
    };
    proposer_.propose(turn, std::move(proposal));
}

/// Completes a Paxos round in which this node voted but learned no outcome, because its proposer may have failed.
void Consensus::finish_old_votes(const port::Turn& turn) {
    const ledger::Vote& vote = state().vote;
    bool open = vote.epoch.value == state().agreed.epoch().value + 1 && vote.accepted.round != 0;
    if (const auto accepted = recovery_in(state().agreed, vote.value))
        report_problem(turn, parts_.rules.tick + parts_.rules.tick,
                       "a recovery from a lost majority has begun, and completes once all of these nodes are up: " +
                           parts_.cluster_view.names(accepted->survivors));
    if (!open || !proposer_.idle() || vote.promised != old_vote_.what) {
        old_vote_.what = open ? vote.promised : wire::Ballot{};
        old_vote_.since = turn.now.steady;
        return;
    }
    // The failed proposer may not be marked down yet, so it is left out of the nodes to wait for.
    const std::size_t before = living_before_ - (living_before_ != 0 && vote.promised.node < state().node ? 1 : 0);
    const std::size_t voters = std::max<std::size_t>(state().agreed.ring.members.size(), founders_.size());
    const Duration sending = budget_.time_for(vote.value.size(), voters);
    if (turn.now.steady - old_vote_.since < proposer_time + sending + sending + wait_behind(before)) return;
    Proposal proposal;
    proposal.kind = Proposal::Kind::finish;
    proposal.deadline = turn.now.steady + parts_.rules.usual_deadline;
    proposal.then = [](const port::Turn&, const Result<void>&) {};
    proposer_.propose(turn, std::move(proposal));
}

}  // namespace ashlar::consensus
