// Decides from all sources of evidence whether a peer is alive, slow, suspect or down.
//
// This node marks a peer down when its own failure detector finds the peer down and a second source agrees. The second
// source can be another live node that *accuses* the peer (reports it as failed), the peer's own announcement that it
// is stopping, or, if no other node is alive, a second kind of evidence such as a failed probe. Until then the peer is
// only suspect, and reads avoid it. A peer stays down for as long as the detector finds it down, even if the second
// source falls silent. These functions depend only on the membership list. Event loop only.
#pragma once

#include "member/roster.h"

namespace ashlar::member {

/// Fills each peer's PeerRecord::accusers with the live nodes that report it as failed. A report counts only if the
/// reporting node's heartbeat has risen since `fresh_from`, and this node has that node's newest gossip entry.
void gather_accusers(Roster& roster, Instant fresh_from);

/// Decides a peer's state. With `lenient`, which follows a pause of this process, no peer is newly marked down.
PeerState verdict(const Roster& roster, const Peer& peer, bool lenient);

/// Explains a verdict to the operator, as in "no response to gossip, probe; suspected by 0000000000000002".
std::string reasons(const PeerRecord& known);

const char* name_of(PeerState state);

}  // namespace ashlar::member
