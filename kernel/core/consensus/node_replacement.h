// Replaces a member that comes back with an empty disk: to the ring it is another node, to people it has the same name.
//
// It has a new id, no ring and no vote. The member with its name, data centre and rack is down. The new node takes over
// the claims of the old id, and the data must be copied to it. Until then it does not answer for these ranges
// (tables/missing_ranges.h), so a read of R owners still finds a write that W owners acknowledged. Pure.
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

/// The first replacement found. None if several nodes have the name, since the place is ambiguous then. A node that
/// only others speak of replaces none: with TLS, what it says itself proves its name. `noted`: names of members that
/// are missing in the roster, as after an outage of all nodes.
std::optional<NodeReplacement> find_replacement(const ledger::Agreed& held, const std::vector<PeerView>& sightings,
                                                const std::vector<ledger::Address>& noted);
/// Tells the operator of a node without a place in the ring what to expect, as far as the node knows, and to wait if
/// that helps. `after`: Rules::take_home_after.
std::string prospects(const ledger::Agreed& held, const std::vector<PeerView>& sightings, const wire::RosterEntry& self,
                      Duration after);
/// Whether this state makes the node an owner of data that it does not hold. All that it owns is then marked as
/// missing, durably with the state itself. A founder that learns late of the ring it voted for has missed nothing.
bool joins_without_data(const ledger::State& at, const ledger::Agreed& now);
/// An edit; fails with conflict if another member has made the same replacement.
Result<void> replace_member(ledger::Agreed& state, const NodeReplacement& who);

}  // namespace ashlar::consensus
