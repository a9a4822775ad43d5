// Checks that enough members are up to agree on a ring change, and that their versions support it. Event loop only.
#pragma once

#include "balance/load_survey.h"
#include "balance/named_edits.h"

namespace ashlar::balance {

class AgreementCheck {
public:
    AgreementCheck(const ledger::Changes& changes, member::Members& members)
        : changes_(changes), members_(members), names_(changes, members) {}

    /// Fails with unavailable, naming the nodes that are down, unless a majority of the voters is up. If "no-majority"
    /// is allowed, a minority suffices to force-remove all other voters as `dead`.
    Result<void> enough_are_up(const std::vector<NodeId>& dead, const std::vector<std::string>& allowed) const;
    /// Fails with unsupported, naming the nodes, if a member or a joining node is too old to support rebalancing.
    /// Force-removed nodes are not checked.
    Result<void> all_can_read(const RingEdit& edit) const;
    /// Whether all nodes support a new plan that overtakes partitions while they are changing owners.
    bool may_overtake(const RingEdit& edit) const;
    /// Fails, naming the nodes, unless every member supports a change of the replicator and has a matching plugin.
    Result<void> all_have(const std::string& replicator, const std::vector<MeasuredNode>& measured) const;
    /// Fails unless every member can plan a ring whose partitions were doubled.
    Result<void> all_support_doubling() const;

private:
    /// Returns the newest protocol that the node supported when it was last reachable, or 0 if that is unknown.
    std::uint8_t protocol_of(NodeId node) const;
    /// Returns the members and joining nodes whose newest protocol is older than `protocol`, except force-removed ones.
    std::vector<NodeId> below(std::uint8_t protocol, const RingEdit& edit) const;

    const ledger::Changes& changes_;
    member::Members& members_;
    NamedEdits names_;
};

}  // namespace ashlar::balance
