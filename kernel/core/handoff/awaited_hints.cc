#include "handoff/awaited_hints.h"

#include <algorithm>

namespace ashlar::handoff {
namespace {

constexpr Duration ask_every = milliseconds(200);
/// A member of which gossip has brought no news after this long is assumed to be down.
constexpr Duration heard_within = seconds(10);

}  // namespace

void AwaitedHints::returned(const port::Turn& turn) {
    for (const Member& member : catalogue_.ring()->members)
        if (member.node != catalogue_.self()) await(turn, member.node);
}

void AwaitedHints::await(const port::Turn& turn, NodeId node) {
    // A new request ID invalidates the responses to earlier requests, including those from before a restart.
    ref_ = std::max(ref_ + 1, static_cast<std::uint64_t>(turn.now.wall.us));
    since_ = turn.now.steady;
    awaited_.insert(node);
    catalogue_.stand_aside(true);
}

/// A member that is up again without having restarted was behind a network partition, and may hold hints for this node.
void AwaitedHints::look_for_cuts(const port::Turn& turn) {
    if (members_changes_ == members_.changes()) return;
    members_changes_ = members_.changes();
    for (const Member& member : catalogue_.ring()->members) {
        const wire::RosterEntry* entry = members_.entry(member.node);
        if (entry == nullptr || member.node == catalogue_.self()) continue;
        if (members_.state(member.node) == PeerState::down) {
            down_.try_emplace(member.node, entry->incarnation);
            continue;
        }
        const auto was_down = down_.find(member.node);
        if (was_down == down_.end()) continue;
        if (was_down->second == entry->incarnation) await(turn, member.node);
        down_.erase(was_down);
    }
}

bool AwaitedHints::is_over(const port::Turn& turn, NodeId node) const {
    const Duration passed = turn.now.steady - since_;
    if (passed >= longest || catalogue_.ring()->member(node) == nullptr) return true;
    const wire::RosterEntry* entry = members_.entry(node);
    if (entry == nullptr) return passed >= heard_within;
    return members_.state(node) == PeerState::down;
}

void AwaitedHints::pump(const port::Turn& turn) {
    look_for_cuts(turn);
    if (const bool rejects = members_.self().disk == wire::DiskRoom::none; rejects != catalogue_.rejects_writes()) {
        catalogue_.reject_writes(rejects);
        if (!rejects) returned(turn);
    }
    if (awaited_.empty()) return;
    std::erase_if(awaited_, [&](NodeId node) { return is_over(turn, node); });
    catalogue_.stand_aside(!awaited_.empty());
    if (awaited_.empty() || turn.now.steady < ask_at_) return;
    ask_at_ = turn.now.steady + ask_every;
    for (const NodeId node : awaited_) send(turn, node, wire::HintsRequest{wire::Ref{ref_}});
}

/// Drops the message if the recipient's address is not known yet.
void AwaitedHints::send(const port::Turn& turn, NodeId to, const wire::Message& message) {
    if (members_.entry(to) == nullptr) return;
    (void)turn.effects.send(members_.peer(to, port::Channel::background), port::Channel::background, message);
}

void AwaitedHints::hear(const port::Turn& turn, NodeId from, const wire::HintsRequest& asked) {
    // While this node considers the requester down, it keeps storing hints for it, and so cannot report having none.
    const bool none = members_.state(from) != PeerState::down && hints_.holds_none_for(from);
    send(turn, from, wire::HintsResponse{asked.ref, none});
}

void AwaitedHints::hear(const port::Turn&, NodeId from, const wire::HintsResponse& answer) {
    if (!answer.none || answer.ref.value != ref_) return;
    awaited_.erase(from);
    catalogue_.stand_aside(!awaited_.empty());
}

}  // namespace ashlar::handoff
