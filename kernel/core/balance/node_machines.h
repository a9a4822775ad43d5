// Maps nodes to the machines that they run on. Event loop only.
#pragma once

#include <string>
#include <vector>

#include "balance/ring_plan.h"
#include "ledger/changes.h"
#include "member/members.h"

namespace ashlar::balance {

class NodeMachines {
public:
    using Entries = std::vector<const wire::RosterEntry*>;

    NodeMachines(const ledger::Changes& changes, const member::Members& members)
        : changes_(changes), members_(members) {}

    /// Returns the machine that the node reports by gossip, or else the one in the cluster metadata. The result is
    /// empty for a node that has a machine to itself.
    std::string machine_of(NodeId node) const;
    /// Returns the members on a machine, except those that were force-removed.
    std::vector<NodeId> members_on(View machine) const;
    /// Whether every node that is configured on this entry's machine is either a member or in `waiting`.
    bool is_complete(const wire::RosterEntry& entry, const Entries& waiting) const;
    /// Adds to the edit the machines of its new and changed members. It also assigns existing members to these
    /// machines, because a member that joined as the only node of its machine has no machine recorded in the ring.
    void add_machines(RingEdit& edit) const;

protected:
    const ledger::Agreed& agreed() const { return changes_.state().agreed; }
    /// Returns the members whose gossip names this machine, although the target ring records a different one for them.
    std::vector<NodeId> misplaced_on(View machine) const;

    const ledger::Changes& changes_;
    const member::Members& members_;
};

}  // namespace ashlar::balance
