// Replaces a member that returns with an empty disk. It has the same name as before, but a new node ID.
//
// The new node has no ring and no vote, and the member with its name, data centre and rack is down. The new node takes
// over that member's claims. Until their data has been copied to it, it does not count for reads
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

/// Returns the first replacement found. A name that several nodes have is ambiguous, and is skipped. So is a node known
/// only from others' gossip, because with TLS only its own messages prove its name. `noted` supplies the names of
/// members that are missing from the roster, as after an outage of all nodes.
std::optional<NodeReplacement> find_replacement(const ledger::Agreed& held, const std::vector<PeerView>& sightings,
                                                const std::vector<ledger::Address>& noted);
/// Explains to the operator what a node outside the ring is waiting for, and what to do about it. `after` is
/// Rules::replace_dead_node_after.
std::string prospects(const ledger::Agreed& held, const std::vector<PeerView>& sightings, const wire::RosterEntry& self,
                      Duration after);
/// Whether this state makes the node a replica of data that it does not hold. All its ranges are then marked as
/// missing, in the same write as the state. A founder that learns late of the ring it voted for has missed nothing.
bool joins_without_data(const ledger::State& at, const ledger::Agreed& now);
/// Applies the replacement. Fails with conflict if another member has already made it.
Result<void> replace_member(ledger::Agreed& state, const NodeReplacement& who);

}  // namespace ashlar::consensus
