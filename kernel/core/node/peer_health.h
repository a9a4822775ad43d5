// What the roster says about the health of other nodes, for the choice of replicas. A node that was never heard of is
// down. Loop only.
#pragma once

#include "member/members.h"
#include "tables/replica_selection.h"

namespace ashlar::node {

class PeerHealth final : public tables::Health {
public:
    explicit PeerHealth(const member::Members& members) : members_(members) {}
    PeerState state(NodeId node) const override { return members_.state(node); }
    View datacentre(NodeId node) const override {
        const wire::RosterEntry* entry = members_.entry(node);
        return entry == nullptr ? View{} : View(entry->datacentre);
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
};

}  // namespace ashlar::node
