// The part of Consensus that sends decided cluster metadata to other nodes, and validates the metadata that they send.
#include <algorithm>
#include <utility>

#include "consensus/acceptor.h"
#include "consensus/consensus.h"
#include "kit/text.h"
#include "wire/codec.h"

namespace ashlar::consensus {
namespace {

constexpr Duration ask_pause = milliseconds(200);
/// The minimum time before the same metadata is sent to a node again. A node that is still behind asks again.
constexpr Duration give_pause = milliseconds(200);
/// Metadata whose epoch is further ahead than this is rejected, because no node can have missed so many epochs.
constexpr std::uint64_t epoch_leap_max = std::uint64_t{1} << 24;
/// How long a problem stays in the status after its last occurrence. A persistent problem recurs before that.
constexpr Duration other_ring_lasts = seconds(130);
constexpr Duration not_among_lasts = seconds(10);

}  // namespace

void Consensus::hear(const port::Turn& turn, NodeId from, const wire::StateRequest& ask) {
    if (ask.have < state().agreed.epoch()) give(turn, from);
    if (ask.have > state().agreed.epoch()) catch_up(turn, from);
}

void Consensus::hear(const port::Turn& turn, NodeId from, const wire::Decided& said) {
    if (said.epoch <= std::max(state().agreed.epoch(), learning_)) return;
    const ledger::Vote& vote = state().vote;
    if (offer_.value != nullptr && offer_.epoch == said.epoch && offer_.ballot == said.ballot)
        return receive_state(turn, from, *offer_.value);
    if (vote.epoch == said.epoch && vote.accepted == said.ballot) return receive_state(turn, from, vote.value);
    catch_up(turn, from);
}

void Consensus::hear(const port::Turn& turn, NodeId from, const wire::PushState& given) {
    // Several nodes often send the same metadata, which need not be decoded again.
    if (given.epoch == learning_ && learning_.value != 0) return;
    if (given.epoch == state().agreed.epoch() && given.epoch.value != 0 && given.state == encoded_state()) return;
    if (ledger::epoch_in(given.state) != given.epoch || given.epoch.value == 0)
        return refuse(turn, from, fail(Code::corrupt, "the cluster metadata does not have the announced epoch"));
    receive_state(turn, from, given.state);
}

void Consensus::receive_state(const port::Turn& turn, NodeId from, View bytes) {
    const ledger::Agreed& held = state().agreed;
    auto agreed = ledger::decode_agreed(bytes);
    if (!agreed) return refuse(turn, from, fail(Code::corrupt, agreed.error().detail));
    const Epoch epoch = agreed->epoch();
    if (epoch.value == 0) return;
    if (held.epoch().value != 0 && agreed->origin != held.origin) {
        counters_.refused.add();
        return report_problem(
            turn, other_ring_lasts,
            kit::text(parts_.cluster_view.name(from),
                      " belongs to a different cluster with the same cluster.name: rename one of the two "
                      "clusters, or start that node with an empty data directory"));
    }
    // A force-removed sender with older metadata is no sign of a split, as long as it will accept this node's metadata.
    const bool gives_way = epoch < held.epoch() && !has_split(*agreed, held);
    if (has_split(held, *agreed) && !gives_way) {
        counters_.refused.add();
        return report_problem(
            turn, other_ring_lasts,
            kit::text("the cluster has split in two: ", parts_.cluster_view.name(from),
                      " belongs to the other part, and each part has removed nodes of the other. They exchange "
                      "no data. Stop the nodes of one part, and add them again with empty data directories"));
    }
    if (epoch < held.epoch() || (is_removing(from) && !agreed->has_lost(from))) return;
    // The sender must be a member in the old or the new metadata, so a node that has just left may still send it.
    if (held.member(from) == nullptr && agreed->member(from) == nullptr)
        return refuse(turn, from,
                      fail(Code::not_authorized, "cluster metadata from a node that is not a cluster member"));
    if (epoch.value - held.epoch().value > epoch_leap_max)
        return refuse(turn, from,
                      fail(Code::corrupt, kit::text("implausible epoch ", epoch.value, ": this node is at epoch ",
                                                    held.epoch().value)));
    if (agreed->epoch() == held.epoch()) {
        if (bytes == encoded_state()) return;
        counters_.broken.add();
        return write(turn, LogLevel::error, "consensus invariant",
                     kit::text("consensus invariant violated: ", parts_.cluster_view.name(from),
                               " and this node have different cluster metadata for epoch ", epoch.value,
                               ". The other node's metadata was rejected; please report this bug"));
    }
    if (held.epoch().value == 0 && agreed->member(state().node) == nullptr) {
        return report_problem(turn, not_among_lasts,
                              kit::text("this node is not a member of the cluster (", agreed->ring.members.size(),
                                        " nodes, epoch ", epoch.value, "): ",
                                        prospects(*agreed, parts_.cluster_view.all(), parts_.cluster_view.self(),
                                                  parts_.rules.replace_dead_node_after)));
    }
    learn(turn, std::move(*agreed), std::nullopt, [](const port::Turn&, const Result<void>&) {});
}

/// Announces a decision to all members. To save traffic, voters that already have the value get only the ballot number.
void Consensus::announce_decision(const port::Turn& turn, const ledger::Agreed& before, const ledger::Agreed& now,
                                  const Decision& decision) {
    std::set<NodeId> all;
    for (const ledger::Agreed* state : {&before, &now})
        for (const Member& member : state->members()) all.insert(member.node);
    all.erase(state().node);
    for (const NodeId node : all) {
        if (std::ranges::binary_search(decision.offered, node))
            send_to_peer(turn, node, wire::Decided{Epoch{before.epoch().value + 1}, decision.ballot});
        else if (is_owed_.insert(node).second)
            owed_.push_back(node);
    }
    send_states(turn);
}

void Consensus::catch_up(const port::Turn& turn, NodeId who) {
    // Members and non-members have separate rate limits, so that a non-member cannot delay a request to a member.
    const bool member = state().agreed.member(who) != nullptr;
    Instant& last = member ? asked_at_ : stranger_asked_at_;
    if (turn.now.steady - last < ask_pause) return;
    last = turn.now.steady;
    send_to_peer(turn, who, wire::StateRequest{std::max(state().agreed.epoch(), learning_)});
}

void Consensus::give(const port::Turn& turn, NodeId who) {
    if (given_.size() > wire::members_max) given_.clear();
    auto [at, first] = given_.try_emplace(who);
    const bool again = !first && at->second.what == state().agreed.epoch();
    if (again && turn.now.steady - at->second.since < give_pause) return;
    at->second = {state().agreed.epoch(), turn.now.steady};
    if (owed_.size() < wire::members_max && is_owed_.insert(who).second) owed_.push_back(who);
    send_states(turn);
}

void Consensus::send_states(const port::Turn& turn) {
    while (!owed_.empty() && budget_.try_charge(turn.now.steady, encoded_state().size())) {
        const NodeId node = owed_.front();
        owed_.pop_front();
        is_owed_.erase(node);
        send_to_peer(turn, node, wire::PushState{state().agreed.epoch(), encoded_state()});
    }
}

View Consensus::encoded_state() {
    const Epoch held = state().agreed.epoch();
    if (std::exchange(encoded_epoch_, held) != held || encoded_.empty())
        encoded_ = ledger::encode_agreed(state().agreed);
    return encoded_;
}

}  // namespace ashlar::consensus
