// Checks that the versions of all members support a ring change. Event loop only.
#pragma once

#include "balance/node_names.h"
#include "balance/ring_plan.h"

namespace ashlar::balance {

class VersionCheck {
public:
    VersionCheck(const ledger::Changes& changes, member::Members& members)
        : changes_(changes), members_(members), names_(changes, members) {}

    /// Fails with unsupported, naming the nodes, if a member or a joining node is too old to support rebalancing.
    /// Force-removed nodes are not checked.
    Result<void> all_can_read(const RingEdit& edit) const;
    /// Whether all nodes support a new plan that supersedes a rebalancing while partitions are being handed over.
    bool may_overtake(const RingEdit& edit) const;

protected:
    /// Returns the newest protocol that the node supported when it was last reachable, or 0 if that is unknown.
    std::uint8_t protocol_of(NodeId node) const;
    /// Returns the members and joining nodes whose newest protocol is older than `protocol`, except force-removed ones.
    std::vector<NodeId> below(std::uint8_t protocol, const RingEdit& edit) const;

    const ledger::Changes& changes_;
    member::Members& members_;
    NodeNames names_;
};

}  // namespace ashlar::balance
