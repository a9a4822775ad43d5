#include "repair/session/pending_requests.h"

#include <algorithm>

namespace ashlar::repair {
namespace {

constexpr unsigned tries_most = 4;
/// After this node, the transport or the peer had no room.
constexpr Duration busy_pause = milliseconds(200);
constexpr Duration mute_pause_least = seconds(5);
constexpr Duration mute_pause_most = seconds(30);
/// The number of tries with a peer that keeps reporting that it has no room.
constexpr unsigned busy_tries_most = 50;

const wire::Fault* fault_of(const wire::Message& message, wire::Ref& ref) {
    if (const auto* sums = std::get_if<wire::HashResponse>(&message)) return ref = sums->ref, &sums->fault;
    if (const auto* page = std::get_if<wire::FetchResponse>(&message)) return ref = page->ref, &page->fault;
    if (const auto* taken = std::get_if<wire::EntriesAck>(&message)) return ref = taken->ref, &taken->fault;
    if (const auto* group = std::get_if<wire::GroupResponse>(&message)) return ref = group->ref, &group->fault;
    if (const auto* clear = std::get_if<wire::ClearResponse>(&message)) return ref = clear->ref, &clear->fault;
    return nullptr;
}

}  // namespace

void PendingRequests::send(const port::Turn& turn, Open& open) {
    ++open.tries;
    open.again = turn.now.steady + open.patience;
    const port::Peer peer = members_.peer(open.to, open.channel);
    if (peer.address.empty() || !worth_waiting_for(turn, open.to)) {
        open.tries = tries_most;
        open.again = turn.now.steady;
        return;
    }
    open.said = true;
    if (unresponsive_.contains(open.to)) open.tries = tries_most;  // once is enough to learn whether it answers again
    wire::Message message;
    if (!wire::decode(open.bytes, message)) return;
    if (!turn.effects.send(peer, open.channel, message)) open.again = turn.now.steady + busy_pause;
}

bool PendingRequests::worth_waiting_for(const port::Turn& turn, NodeId peer) {
    if (members_.state(peer) == PeerState::down) {
        unresponsive_.erase(peer);  // a peer that comes back is trusted again
        return false;
    }
    auto mute = unresponsive_.find(peer);
    if (mute == unresponsive_.end()) return true;
    if (turn.now.steady < mute->second.ask_at) return false;
    mute->second.ask_at = turn.now.steady + mute->second.pause;
    return true;
}

void PendingRequests::fell_silent(const port::Turn& turn, NodeId peer) {
    UnresponsivePeer& mute = unresponsive_[peer];
    mute.pause = std::clamp(mute.pause + mute.pause, mute_pause_least, mute_pause_most);
    mute.ask_at = turn.now.steady + mute.pause;
}

void PendingRequests::hear(const port::Turn& turn, NodeId from, const wire::Message& answer) {
    wire::Ref ref;
    const wire::Fault* fault = fault_of(answer, ref);
    if (fault == nullptr) return;
    unresponsive_.erase(from);
    auto at = open_.find(ref.value);
    if (at == open_.end() || at->second.to != from) return;
    if (fault->code == static_cast<std::uint8_t>(Code::overloaded) && at->second.tries < busy_tries_most) {
        at->second.again = turn.now.steady + busy_pause;
        return;
    }
    const Then then = std::move(at->second.then);
    open_.erase(at);
    then(turn, &answer);
}

void PendingRequests::pump(const port::Turn& turn) {
    while (!pauses_.empty() && pauses_.begin()->first <= turn.now.steady) {
        const auto then = std::move(pauses_.begin()->second);
        pauses_.erase(pauses_.begin());
        then(turn);
    }
    // `then` may add requests: they get higher refs, so the loop continues from this one.
    for (auto at = open_.begin(); at != open_.end();) {
        if (turn.now.steady < at->second.again) {
            ++at;
            continue;
        }
        if (at->second.tries < tries_most) {
            send(turn, at->second);
            ++at;
            continue;
        }
        const Then then = std::move(at->second.then);
        const std::uint64_t ref = at->first;
        if (at->second.said) fell_silent(turn, at->second.to);
        open_.erase(at);
        then(turn, nullptr);
        at = open_.upper_bound(ref);
    }
}

Instant PendingRequests::due() const {
    Instant due = pauses_.empty() ? port::never : pauses_.begin()->first;
    for (const auto& [ref, open] : open_) due = std::min(due, open.again);
    return due;
}

void PendingRequests::stop() {
    open_.clear();
    unresponsive_.clear();
    pauses_.clear();
}

}  // namespace ashlar::repair
