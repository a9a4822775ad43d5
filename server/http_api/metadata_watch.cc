#include "server/http_api/metadata_watch.h"

#include <algorithm>

#include "node/interfaces.h"

namespace ashlar::server {
namespace {

constexpr Duration metadata_poll_interval = milliseconds(100);
/// The wait for silent members is counted in polls, because the node cannot hear them while its event loop is stalled.
constexpr int polls_for_silent_members = 50;

}  // namespace

/// Without polling, the first call might come much later, during a routine change of epoch, and be rejected.
void MetadataWatch::poll() {
    timer_.after(metadata_poll_interval, [this] {
        polls_ = std::min(polls_ + 1, polls_for_silent_members);
        if (is_catching_up()) poll();
    });
}

bool MetadataWatch::is_catching_up() {
    if (has_caught_up_) return false;
    has_caught_up_ = node_.node->guard().agreed().epoch().value != 0 && !knows_newer_epoch() &&
                     (has_heard_all_members() || polls_ == polls_for_silent_members);
    return !has_caught_up_;
}

bool MetadataWatch::knows_newer_epoch() const {
    const member::Members& members = node_.node->peers().members;
    const Epoch own = node_.node->guard().agreed().epoch();
    return std::ranges::any_of(node_.node->ring().members, [&](const Member& member) {
        const wire::RosterEntry* entry = members.entry(member.node);
        return entry != nullptr && entry->epoch > own && members.state(member.node) != PeerState::down;
    });
}

/// The roster starts empty. The entry of a member that is down arrives from the others.
bool MetadataWatch::has_heard_all_members() const {
    const member::Members& members = node_.node->peers().members;
    return std::ranges::all_of(node_.node->ring().members,
                               [&](const Member& member) { return members.entry(member.node) != nullptr; });
}

}  // namespace ashlar::server
