#include "member/roster.h"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

namespace ashlar::member {
namespace {

/// Compares entries and marks with each other.
template <class A, class B>
bool newer(const A& a, const B& b) {
    return std::pair(a.incarnation, a.heartbeat) > std::pair(b.incarnation, b.heartbeat);
}

wire::RosterMark mark_of(const wire::RosterEntry& entry) {
    return wire::RosterMark{entry.node, entry.incarnation, entry.heartbeat};
}

/// Upper bound of the bytes on the wire: numbers at their longest, each text with two bytes of length.
std::size_t bytes_of(const wire::RosterEntry& entry) {
    std::size_t texts = entry.name.size() + entry.datacentre.size() + entry.rack.size() + entry.clients_at.size() +
                        entry.link_at.size() + entry.background_at.size() + entry.parts.size() +
                        entry.hot_key.key.size() + entry.settings.size() + entry.http_at.size() +
                        entry.clients.reads.size() + entry.clients.writes.size() + entry.machine.size() +
                        entry.admin_at.size();
    constexpr std::size_t group_bytes = 23;
    for (const wire::LargeGroup& group : entry.large_groups) texts += group_bytes + group.name.size();
    constexpr std::size_t kept_bytes = sizeof(NodeId) + 10;
    constexpr std::size_t format_bytes = 6;
    return 184 + texts + entry.formats.size() * format_bytes + entry.accuses.size() * sizeof(NodeId) +
           entry.kept.size() * kept_bytes;
}

/// An entry that came in an older protocol lacks the later fields: keep the known ones.
void keep_unsaid(const wire::RosterEntry& known, wire::RosterEntry& newer) {
    if (newer.epoch.value == 0 && newer.join == wire::JoinMode::unset) newer.join = known.join;
    if (newer.settings.empty()) newer.settings = known.settings;
    if (newer.protocol_max >= 8 && newer.http_at.empty()) newer.http_at = known.http_at;
    if (newer.protocol_max >= 13 && newer.admin_at.empty()) newer.admin_at = known.admin_at;
    // A restart may have changed its plugins.
    if (newer.protocol_max >= 9 && newer.formats.empty() && newer.incarnation == known.incarnation)
        newer.formats = known.formats;
    if (newer.machine.empty() && newer.incarnation == known.incarnation) {
        newer.machine = known.machine;
        newer.machine_nodes = known.machine_nodes;
        newer.disk_device = known.disk_device;
    }
    if (newer.disk != wire::DiskRoom::unsaid) return;
    newer.disk = known.disk;
    newer.disk_free_bytes = known.disk_free_bytes;
}

/// Adds entries to a message as long as they fit.
class Filling {
public:
    explicit Filling(wire::GossipDelta& delta) : delta_(delta) {}
    bool full() const { return delta_.entries.size() >= entries_max || bytes_ >= entries_bytes_max; }
    void add(const wire::RosterEntry& entry) {
        const std::size_t more = bytes_of(entry);
        if (full() || bytes_ + more > entries_bytes_max) return;
        bytes_ += more;
        delta_.entries.push_back(entry);
    }

private:
    wire::GossipDelta& delta_;
    std::size_t bytes_ = 0;
};

}  // namespace

PeerRecord* Roster::find(NodeId node) {
    auto found = peers.find(node);
    return found == peers.end() ? nullptr : &found->second;
}

const PeerRecord* Roster::find(NodeId node) const {
    auto found = peers.find(node);
    return found == peers.end() ? nullptr : &found->second;
}

bool PeerRecord::is_outdated(std::uint32_t life) const {
    if (life >= entry.incarnation) return false;
    return spoken || entry.incarnation - life <= life_leap_max;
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
        const bool same_life = entry.incarnation == known.entry.incarnation;
        return same_life && known.entry.heartbeat - entry.heartbeat <= heartbeat_slack ? UpdateKind::old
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
    auto known = peers.find(node);
    if (known == peers.end()) return;
    if (gone_.size() >= wire::members_max) gone_.erase(gone_.begin());
    gone_.insert_or_assign(node, mark_of(known->second.entry));
    peers.erase(known);
}

bool Roster::is_gone(const wire::RosterMark& mark) const {
    auto found = gone_.find(mark.node);
    return found != gone_.end() && !newer(mark, found->second);
}

Roster::UpdateResult Roster::take(const wire::RosterEntry& entry, Source by, Instant now) {
    UpdateResult taken;
    PeerRecord* known = find(entry.node);
    if (known == nullptr) {
        if (by == Source::anothers && is_gone(mark_of(entry))) return taken;
        if (!make_room(by, taken.gone)) {
            taken.what = UpdateKind::full;
            return taken;
        }
        taken.what = UpdateKind::joined;
        known = &peers[entry.node];
    } else {
        taken.what = weigh(*known, entry, by, now);
        const bool first_word = taken.what == UpdateKind::old && entry.incarnation == known->entry.incarnation;
        if (by == Source::own && first_word && !known->spoken) known->speaks(entry.heartbeat, now);
        if (taken.what == UpdateKind::old || taken.what == UpdateKind::unconfirmed) return taken;
        taken.moved = entry.link_at != known->entry.link_at || entry.background_at != known->entry.background_at ||
                      entry.protocol_max != known->entry.protocol_max;
        known->proven = true;
    }
    if (by == Source::own) known->speaks(entry.heartbeat, now);
    wire::RosterEntry before = std::exchange(known->entry, entry);
    keep_unsaid(before, known->entry);
    known->heard = known->advanced = now;
    return taken;
}

/// Drops the node that is needed least: first nodes that are down, then those known only through others, and of these
/// the one silent for longest. A live node that has sent its own entry is never dropped. A live node known only through
/// others makes room only for a node that sends its own entry.
bool Roster::make_room(Source by, NodeId& gone) {
    const bool full = peers.size() + 1 >= wire::members_max;
    if (by == Source::own && !full) return true;
    if (by == Source::anothers && !full) {
        if (peers.size() < spoken_of_max) return true;
        const auto spoken_of = std::ranges::count_if(peers, [](const auto& p) { return !p.second.spoken; });
        if (static_cast<std::size_t>(spoken_of) < spoken_of_max) return true;
    }
    auto worst = peers.end();
    for (auto at = peers.begin(); at != peers.end(); ++at) {
        const PeerRecord& known = at->second;
        const bool is_down = known.state == PeerState::down;
        if (!is_down && (known.spoken || by == Source::anothers)) continue;
        if (by == Source::anothers && !full && known.spoken) continue;
        const auto worth = [](const PeerRecord& k) {
            return std::tuple(k.state != PeerState::down, k.spoken, k.heard);
        };
        if (worst == peers.end() || worth(known) < worth(worst->second)) worst = at;
    }
    if (worst == peers.end()) return false;
    gone = worst->first;
    peers.erase(worst);
    return true;
}

Roster::Place Roster::random_place(Random& random) const {
    if (peers.empty()) return peers.begin();
    return std::next(peers.begin(), static_cast<std::ptrdiff_t>(random.next() % peers.size()));
}

wire::GossipDigest Roster::digest(Random& random) const {
    wire::GossipDigest out;
    out.marks.reserve(std::min(peers.size() + 1, marks_max));
    out.marks.push_back(mark_of(self));
    Place at = peers.size() < marks_max ? peers.begin() : random_place(random);
    for (std::size_t i = 0; i < peers.size() && out.marks.size() < marks_max; ++i) {
        out.marks.push_back(mark_of(at->second.entry));
        if (++at == peers.end()) at = peers.begin();
    }
    return out;
}

wire::GossipDelta Roster::answer(const wire::GossipDigest& digest, Random& random) const {
    std::map<NodeId, const wire::RosterMark*> told;
    for (const wire::RosterMark& mark : digest.marks) told.emplace(mark.node, &mark);
    // A full digest may have left nodes out, so a missing node proves nothing.
    const bool whole = digest.marks.size() < marks_max;
    const auto lacks = [&](const wire::RosterEntry& entry) {
        auto found = told.find(entry.node);
        return found == told.end() ? whole : newer(entry, *found->second);
    };
    wire::GossipDelta out;
    Filling filling(out);
    if (lacks(self)) filling.add(self);
    Place at = random_place(random);
    for (std::size_t i = 0; i < peers.size() && !filling.full(); ++i) {
        if (lacks(at->second.entry)) filling.add(at->second.entry);
        if (++at == peers.end()) at = peers.begin();
    }
    if (digest.marks.empty()) return out;
    const std::size_t first = random.next() % digest.marks.size();
    for (std::size_t i = 0; i < digest.marks.size() && out.wanted.size() < wanted_max; ++i) {
        const wire::RosterMark& mark = digest.marks[(first + i) % digest.marks.size()];
        if (mark.node == self.node || mark.node == NodeId{}) continue;
        const PeerRecord* known = find(mark.node);
        if (known == nullptr && !is_gone(mark))
            out.wanted.push_back(wire::RosterMark{mark.node, 0, 0});
        else if (known != nullptr && newer(mark, known->entry))
            out.wanted.push_back(mark_of(known->entry));
    }
    return out;
}

wire::GossipDelta Roster::give(const std::vector<wire::RosterMark>& wanted) const {
    wire::GossipDelta out;
    Filling filling(out);
    for (const wire::RosterMark& mark : wanted) {
        if (filling.full()) break;
        const PeerRecord* known = find(mark.node);
        const wire::RosterEntry* entry = mark.node == self.node ? &self : known == nullptr ? nullptr : &known->entry;
        if (entry != nullptr && newer(*entry, mark)) filling.add(*entry);
    }
    return out;
}

}  // namespace ashlar::member
