#include "member/roster.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "kit/invariant.h"

namespace ashlar::member {
namespace {

/// An entry that arrived in an older protocol lacks the newer fields, so their known values are kept.
void keep_omitted_fields(const wire::RosterEntry& known, wire::RosterEntry& newer) {
    if (newer.http_at.empty()) newer.http_at = known.http_at;
    if (newer.admin_at.empty()) newer.admin_at = known.admin_at;
    // The formats are kept only within an incarnation, because a restart may have changed the node's plugins.
    if (newer.formats.empty() && newer.incarnation == known.incarnation) newer.formats = known.formats;
    if (newer.machine.empty() && newer.incarnation == known.incarnation) {
        newer.machine = known.machine;
        newer.machine_nodes = known.machine_nodes;
        newer.disk_device = known.disk_device;
    }
    if (!newer.has(wire::Alarm::reported) && newer.incarnation == known.incarnation) newer.alarms = known.alarms;
    if (!newer.resources.is_reported && newer.incarnation == known.incarnation) newer.resources = known.resources;
    if (newer.received_bytes_per_second == 0 && newer.incarnation == known.incarnation)
        newer.received_bytes_per_second = known.received_bytes_per_second;
    if (newer.disk != wire::DiskRoom::unsaid) return;
    newer.disk = known.disk;
    newer.disk_free_bytes = known.disk_free_bytes;
}

/// Stores an accepted gossip entry. `continues` means that the incarnation is unchanged, in which case a digest may
/// already have brought a higher heartbeat, which is kept.
void store_entry(Peer& peer, const wire::RosterEntry& entry, bool continues, Instant now) {
    wire::RosterEntry copy = entry;
    keep_omitted_fields(peer.entry(), copy);
    peer.record->entry = std::move(copy);
    peer.record->taken = now;
    peer.incarnation = entry.incarnation;
    peer.accuses = !entry.accuses.empty();
    if (!continues || entry.heartbeat > peer.heartbeat) {
        peer.heartbeat = entry.heartbeat;
        peer.news = version_of(entry);
        peer.heard = peer.advanced = peer.checked = now;
    }
    peer.held = std::min(std::max(continues ? peer.held : 0, version_of(entry)), peer.news);
}

}  // namespace

std::size_t Roster::place_of(NodeId node) const {
    std::size_t low = 0, high = peers.size();
    while (low < high) {
        const std::size_t middle = (low + high) / 2;
        if (peers[middle].node.value < node.value)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

const Peer* Roster::find(NodeId node) const {
    const std::size_t place = place_of(node);
    return place < peers.size() && peers[place].node == node ? &peers[place] : nullptr;
}

Peer* Roster::find(NodeId node) {
    return const_cast<Peer*>(std::as_const(*this).find(node));
}

bool PeerRecord::is_outdated(std::uint32_t incarnation) const {
    if (incarnation >= entry.incarnation) return false;
    return spoken || entry.incarnation - incarnation <= life_leap_max;
}

void PeerRecord::speaks(std::uint64_t heartbeat, Instant now) {
    spoken = true;
    spoken_at = now;
    spoken_beat = heartbeat;
}

Roster::UpdateKind Roster::weigh(const PeerRecord& known, const wire::RosterEntry& entry, Source by,
                                 Instant now) const {
    const bool is_newer = newer(entry, known.entry);
    const bool restarted = entry.incarnation > known.entry.incarnation;
    const bool renamed = entry.incarnation == known.entry.incarnation && entry.name != known.entry.name;
    if (by == Source::own) {
        if (is_newer) return restarted ? UpdateKind::restarted : UpdateKind::newer;
        if (renamed) return UpdateKind::corrected;
        if (known.spoken || known.is_outdated(entry.incarnation)) return UpdateKind::old;
        const bool same_incarnation = entry.incarnation == known.entry.incarnation;
        return same_incarnation && known.entry.heartbeat - entry.heartbeat <= heartbeat_slack ? UpdateKind::old
                                                                                              : UpdateKind::corrected;
    }
    if (!is_newer) return UpdateKind::old;
    if (!known.spoken) return restarted ? UpdateKind::restarted : UpdateKind::newer;
    if (restarted || renamed) return UpdateKind::unconfirmed;
    const auto rounds = static_cast<std::uint64_t>((now - known.spoken_at).us / round_.us) + 1;
    const std::uint64_t highest = known.spoken_beat + heartbeat_slack + rounds * heartbeats_per_round;
    return entry.heartbeat <= highest ? UpdateKind::newer : UpdateKind::unconfirmed;
}

void Roster::forget(NodeId node) {
    const Peer* known = find(node);
    if (known == nullptr) return;
    if (gone_.size() >= wire::members_max) gone_.erase(gone_.begin());
    gone_.insert_or_assign(node, wire::RosterMark{node, known->incarnation, known->heartbeat});
    remove(*known);
}

void Roster::remove(const Peer& peer) {
    peers.erase(peers.begin() + (&peer - peers.data()));
    ++address_changes_;
}

bool Roster::is_gone(const wire::RosterMark& mark) const {
    auto found = gone_.find(mark.node);
    return found != gone_.end() && !newer(mark, found->second);
}

Roster::UpdateResult Roster::merge(const wire::RosterEntry& entry, Source by, Instant now) {
    UpdateResult result;
    Peer* known = find(entry.node);
    if (known == nullptr) {
        if (by == Source::anothers && is_gone({entry.node, entry.incarnation, entry.heartbeat})) return result;
        if (!make_room(by, result.gone)) {
            result.what = UpdateKind::full;
            return result;
        }
        result.what = UpdateKind::joined;
        known = &*peers.emplace(peers.begin() + static_cast<std::ptrdiff_t>(place_of(entry.node)));
        known->node = entry.node;
        known->record = std::make_unique<PeerRecord>();
    } else {
        PeerRecord& record = *known->record;
        result.what = weigh(record, entry, by, now);
        if (result.what == UpdateKind::old && entry.incarnation == known->incarnation) {
            if (by == Source::own && !record.spoken) record.speaks(entry.heartbeat, now);
            // The stored entry is not older than the received one, so record that this node holds that version.
            known->held = std::min(std::max(known->held, version_of(entry)), known->news);
        }
        if (result.what == UpdateKind::old || result.what == UpdateKind::unconfirmed) return result;
        result.moved = entry.link_at != record.entry.link_at || entry.background_at != record.entry.background_at ||
                       entry.protocol_max != record.entry.protocol_max;
        if (result.what != UpdateKind::newer || entry.heartbeat > known->heartbeat) known->proven = true;
    }
    if (by == Source::own) known->record->speaks(entry.heartbeat, now);
    if (result.moved || result.what == UpdateKind::joined) ++address_changes_;
    kit::invariant(by == Source::own || result.what == UpdateKind::joined || newer(entry, known->entry()),
                   "a relayed roster entry replaces only an older one");
    store_entry(*known, entry, result.what == UpdateKind::newer, now);
    kit::invariant(known->held <= known->news && known->news <= known->heartbeat, versions_are_ordered);
    return result;
}

/// Makes room for a new node, if necessary by dropping another. Nodes that are down are dropped first, then those known
/// only from relayed entries, and among equals the one that has been silent longest. A live node is dropped only if it
/// has never contacted this node directly and the new node has.
bool Roster::make_room(Source by, NodeId& gone) {
    const bool full = peers.size() + 1 >= wire::members_max;
    if (by == Source::own && !full) return true;
    if (by == Source::anothers && !full) {
        if (peers.size() < spoken_of_max) return true;
        const auto spoken_of = std::ranges::count_if(peers, [](const Peer& peer) { return !peer.record->spoken; });
        if (static_cast<std::size_t>(spoken_of) < spoken_of_max) return true;
    }
    const auto worth = [](const Peer& peer) {
        return std::tuple(peer.state != PeerState::down, peer.record->spoken, peer.heard);
    };
    const Peer* worst = nullptr;
    for (const Peer& peer : peers) {
        if (peer.state != PeerState::down && (by == Source::anothers || peer.record->spoken)) continue;
        if (by == Source::anothers && !full && peer.record->spoken) continue;
        if (worst == nullptr || worth(peer) < worth(*worst)) worst = &peer;
    }
    if (worst == nullptr) return false;
    kit::invariant(worst->state == PeerState::down || !worst->record->spoken,
                   "the roster evicts no live node that has sent its own entry");
    gone = worst->node;
    remove(*worst);
    return true;
}

}  // namespace ashlar::member
