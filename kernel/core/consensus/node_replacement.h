// Replaces a member that returns with an empty disk. It has the same name as before, but a new node ID.
//
// The new node is not a member yet, and the member with the same name, data centre and rack is down. The new node takes
// over that member's partitions. Until their data has been copied to it, it does not count for reads
// (tables/missing_ranges.h), so a read of R replicas still finds a write that W replicas have acknowledged.
#pragma once

#include <optional>
#include <string>

#include "consensus/cluster_view.h"
#include "ledger/ledger.h"

namespace ashlar::consensus {

struct NodeReplacement {
    NodeId was;
    Member now;
    bool operator==(const NodeReplacement&) const = default;
};

/// Finds a new node that can replace a down member of the same name. It skips ambiguous names, and nodes known only
/// from others' gossip, because with TLS only a node's own messages prove its name. `noted` supplies the names of
/// members that gossip has not reported, as after an outage of all nodes.
std::optional<NodeReplacement> find_replacement(const ledger::Agreed& held, const std::vector<PeerView>& sightings,
                                                const std::vector<ledger::Address>& noted);
/// Explains to the operator what a node outside the ring is waiting for, and what to do about it. `after` is
/// Rules::replace_dead_node_after.
std::string prospects(const ledger::Agreed& held, const std::vector<PeerView>& sightings, const wire::RosterEntry& self,
                      Duration after);
/// Whether `now` adds this node to a cluster that may already hold data, so that the node must treat all its ranges as
/// not yet copied. Returns false for an initial member that only learns late that the cluster has formed.
bool joins_without_data(const ledger::State& at, const ledger::Agreed& now);
/// Applies the replacement. Fails with conflict if another member has already made it.
Result<void> replace_member(ledger::Agreed& state, const NodeReplacement& who);

}  // namespace ashlar::consensus
