// The health of other nodes according to gossip, for choosing replicas. A node counts as down if it was never heard
// from, or if a recovery from a lost majority has removed it, since its data must not be read. Event loop only.
#pragma once

#include "ledger/ledger.h"
#include "member/members.h"
#include "tables/replica_selection.h"

namespace ashlar::node {

class PeerHealth final : public tables::Health {
public:
    PeerHealth(const member::Members& members, const ledger::State& state) : members_(members), state_(state) {}
    PeerState state(NodeId node) const override {
        return state_.agreed.has_lost(node) ? PeerState::down : members_.state(node);
    }
    View datacentre(NodeId node) const override {
        if (const wire::RosterEntry* entry = members_.entry(node)) return entry->datacentre;
        // A member that has been down since before this node started may have no gossip entry here.
        if (const Member* member = state_.agreed.ring.member(node)) return member->datacentre;
        for (const port::FormerRing& former : state_.agreed.move.former)
            if (const Member* member = former.ring.member(node)) return member->datacentre;
        return {};
    }
    bool known(NodeId node) const override { return members_.entry(node) != nullptr; }
    std::uint64_t counters(NodeId node) const override {
        const wire::RosterEntry* entry = members_.entry(node);
        return entry == nullptr ? 0 : entry->counters;
    }
    bool takes_writes(NodeId node) const override {
        const wire::RosterEntry* entry = members_.entry(node);
        return entry == nullptr || entry->disk != wire::DiskRoom::none;
    }
    bool is_whole(NodeId node) const override {
        const wire::RosterEntry* entry = members_.entry(node);
        return entry == nullptr || entry->refilling_milli == 0;
    }

private:
    const member::Members& members_;
    const ledger::State& state_;
};

}  // namespace ashlar::node
