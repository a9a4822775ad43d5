// Combines all sources of evidence into the state of a peer.
//
// This node marks a peer down when its own failure detector finds the peer down and a second source agrees. The second
// source can be another live node that accuses the peer, the peer's own announcement that it is stopping, or, if no
// other node is alive, a second channel of this node. Until then the peer is only suspect, and reads avoid it. A peer
// stays down for as long as the detector finds it down, even if the second source falls silent. These functions depend
// only on the roster. Event loop only.
#pragma once

#include "member/roster.h"

namespace ashlar::member {

/// Fills each peer's PeerRecord::accusers with the live nodes that report it as failed. An accusation counts only if
/// its author's heartbeat has risen since `fresh_from` and this node holds the newest version of the author's entry.
void gather_accusers(Roster& roster, Instant fresh_from);

/// Returns the peer's state. `lenient` is set after this node was paused, and then no further peer is marked down.
PeerState verdict(const Roster& roster, const Peer& peer, bool lenient);

/// Explains a verdict to the operator, as in "no response to gossip, probe; suspected by 0000000000000002".
std::string reasons(const PeerRecord& known);

const char* name_of(PeerState state);

}  // namespace ashlar::member
