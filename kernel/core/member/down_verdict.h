// Decides from all sources which state a peer is in.
//
// The node marks a peer down when its own detector finds the peer down and a second source agrees. The second source is
// another node, believed alive, that reports the peer; or the peer itself, which announced that it stops; or, where no
// other node is alive, a second channel of this node. Until then the peer is suspect: requests avoid it. A peer that is
// down stays down while the detector says so, even if the other source falls silent. Any sign of life ends it.
// Pure functions of the roster. Loop only.
#pragma once

#include "member/roster.h"

namespace ashlar::member {

/// Fills PeerRecord::accusers of each peer with the believed nodes that report it. A report counts if its author's
/// heartbeat has risen since `fresh_from` and the entry with the report is the newest version.
void gather_accusers(Roster& roster, Instant fresh_from);

/// `lenient`: this node was paused lately and marks no further peer down.
PeerState verdict(const Roster& roster, const Peer& peer, bool lenient);

/// "no response to gossip, probe; suspected by 0000000000000002": the reasons of a verdict, for people.
std::string reasons(const PeerRecord& known);

const char* name_of(PeerState state);

}  // namespace ashlar::member
