#include "consensus/node_replacement.h"

#include <algorithm>

#include "kit/text.h"

namespace ashlar::consensus {

namespace {

/// Returns the replacement of `member` by the node `empty`, unless that node is in another data centre or rack.
std::optional<NodeReplacement> place_of(const Member& member, const wire::RosterEntry& empty) {
    if (member.datacentre != empty.datacentre || member.rack != empty.rack) return std::nullopt;
    // The new node inherits the old member's machine, because a different machine would change the replicas of keys.
    Member same = member;
    same.node = empty.node;
    return NodeReplacement{member.node, std::move(same)};
}

bool is_sighted(const std::vector<PeerView>& sightings, NodeId node) {
    return std::ranges::binary_search(sightings, node, {}, [](const PeerView& seen) { return seen.entry->node; });
}

}  // namespace

std::optional<NodeReplacement> find_replacement(const ledger::Agreed& held, const std::vector<PeerView>& sightings,
                                                const std::vector<ledger::Address>& noted) {
    for (const PeerView& seen : sightings) {
        const wire::RosterEntry& empty = *seen.entry;
        if (seen.state != PeerState::alive || empty.epoch.value != 0 || held.member(empty.node) != nullptr) continue;
        if (seen.is_hearsay) continue;
        std::optional<NodeReplacement> found;
        std::size_t bearers = 0;
        for (const ledger::Address& address : noted) {
            if (address.name != empty.name) continue;
            const Member* member = held.member(address.node);
            if (member == nullptr || is_sighted(sightings, address.node)) continue;
            ++bearers;
            found = place_of(*member, empty);
        }
        for (const PeerView& other : sightings) {
            if (other.entry->node == empty.node || other.entry->name != empty.name) continue;
            const Member* member = held.member(other.entry->node);
            // Earlier IDs of the same node stay in the membership list for a while, but are down and are not members.
            if (member == nullptr && other.state == PeerState::down) continue;
            ++bearers;
            if (member == nullptr || other.state != PeerState::down) continue;
            found = place_of(*member, empty);
        }
        if (bearers == 1 && found && !held.has_lost(found->was)) return found;
    }
    return std::nullopt;
}

std::string prospects(const ledger::Agreed& held, const std::vector<PeerView>& sightings, const wire::RosterEntry& self,
                      Duration after) {
    std::vector<const PeerView*> bearers;
    for (const PeerView& seen : sightings) {
        const bool is_another =
            seen.entry->node != self.node && seen.entry->name == self.name && !held.has_lost(seen.entry->node);
        const bool is_member = held.member(seen.entry->node) != nullptr;
        if (is_another && (is_member || seen.state != PeerState::down)) bearers.push_back(&seen);
    }
    const std::vector<Member> members = held.members();
    const bool knows_all = std::ranges::all_of(
        members, [&](const Member& m) { return is_sighted(sightings, m.node) || held.has_lost(m.node); });
    const std::string takes_in = kit::text("add it with `ashlar cluster plan --join ", self.name, "`");
    if (bearers.empty() && knows_all) return "it is waiting to join; " + takes_in;
    if (after.us == 0)
        return kit::text("cluster.replace_dead_node_after is 0, so it will not replace a dead node; ", takes_in,
                         ". If it used to be a member, stop it and start it with its original data directory");
    const auto up = std::ranges::count_if(sightings, [&held](const PeerView& seen) {
        return seen.state != PeerState::down && held.member(seen.entry->node) != nullptr;
    });
    const std::string wait = kit::text(
        " once that node has been down for ", after.us / 1'000'000, " s (cluster.replace_dead_node_after)",
        2 * up < std::ssize(members)
            ? " and a majority of the nodes is up, which is not the case now: run `ashlar status` on a cluster member"
            : "");
    if (bearers.empty()) return kit::text("it is waiting to replace the node named ", self.name, wait);
    if (bearers.size() > 1)
        return kit::text(bearers.size(), " other nodes are named ", self.name,
                         ", so it is unclear which one it should replace: give this node a unique node.name");
    const wire::RosterEntry& bearer = *bearers.front()->entry;
    const std::string who = kit::text(called(bearer), " at ", bearer.background_at);
    const Member* member = held.member(bearer.node);
    if (member == nullptr) return who + " has the same name and is not a member either: stop one of the two";
    if (!place_of(*member, self))
        return kit::text("the member with the same name, ", who, ", is in data centre ", member->datacentre, ", rack ",
                         member->rack, ": to replace it, set node.datacentre and node.rack to match");
    const bool is_gone = bearers.front()->state == PeerState::down || bearer.background_at == self.background_at;
    return kit::text("it is waiting to replace ", who, wait,
                     is_gone ? "" : "; if that node is still in use, give this node a different node.name");
}

bool joins_without_data(const ledger::State& at, const ledger::Agreed& now) {
    const bool takes_part = now.members().size() > 1 && now.member(at.node) != nullptr;
    if (!takes_part || now.epoch().value == 1 || at.agreed.member(at.node) != nullptr) return false;
    // An initial member has voted on epoch 1. A promise to itself does not count, as a wiped node can make one too.
    const bool founder = at.agreed.epoch().value == 0 && at.vote.epoch.value == 1 &&
                         (at.vote.accepted.round != 0 || at.vote.promised.node != at.node);
    return !founder;
}

namespace {

void replace_in(Ring& ring, const NodeReplacement& who) {
    for (Member& member : ring.members)
        if (member.node == who.was) member = who.now;
    std::ranges::sort(ring.members, {}, &Member::node);
    for (Claim& claim : ring.claims)
        if (claim.owner == who.was) claim.owner = who.now.node;
}

}  // namespace

Result<void> replace_member(ledger::Agreed& state, const NodeReplacement& who) {
    if (state.member(who.was) == nullptr || state.member(who.now.node) != nullptr || state.has_lost(who.was)) {
        return fail(Code::conflict, kit::text("node ", kit::hex16(who.was.value), " has already been replaced"));
    }
    replace_in(state.ring, who);
    for (port::FormerRing& former : state.move.former) replace_in(former.ring, who);
    std::erase(state.move.dead, who.was);
    // The hints that the old node still had to deliver are gone with its disk.
    std::erase_if(state.move.leaving, [&who](const Member& member) { return member.node == who.was; });
    // Stamp every token range with the new epoch, so that replicas reject requests that were routed by the old ring.
    const Epoch next{state.epoch().value + 1};
    for (port::RingSpan& span : state.move.spans) span.term = next;
    port::join_spans(state.move);
    return {};
}

}  // namespace ashlar::consensus
