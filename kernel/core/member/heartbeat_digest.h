// Gossip for large clusters: heartbeats travel in the digest, and a node's full entry is sent only when it has changed
// (docs/internals/decisions/112-heartbeats-in-the-digest.md).
//
// A digest has one item, or *mark*, for every node. The receiver adopts the heartbeats that are higher than those it
// knows. It responds with the heartbeats that are higher on its side, the entries that it has in a later version, and
// requests for the entries that it lacks. A heartbeat is adopted even before its entry arrives, so a burst of changed
// entries cannot make a live node look silent.
//
// A heartbeat in a digest is ignored if its incarnation is unknown, or if it is more than heartbeat_slack ahead of the
// stored entry. Such changes must arrive in a full entry, which is checked more strictly (roster.h). Digests and peers
// are both sorted by node ID, so each function makes one pass over two arrays. Event loop only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "ashlar/host.h"
#include "member/roster.h"

namespace ashlar::member {

/// Builds a digest with the heartbeat and entry version of each peer and of this node, sorted by node ID.
std::vector<wire::HeartbeatMark> heartbeat_digest(const Roster& roster);

struct MergedHeartbeats {
    /// The peers whose heartbeat rose. The pointers are valid until a node is added or removed.
    std::vector<Peer*> advanced;
    std::optional<wire::HeartbeatMark> own;  ///< What the digest says about this node.
};
MergedHeartbeats merge_heartbeats(Roster& roster, const std::vector<wire::HeartbeatMark>& marks, Instant now);

/// The response to a digest, which consists of two messages so that each stays within the size limit.
struct HeartbeatAnswer {
    wire::GossipDelta entries;
    wire::GossipDelta heartbeats;
};
/// Builds the response to a digest. If not all entries fit, nodes that are unknown to one side have priority.
HeartbeatAnswer answer_heartbeat_digest(const Roster& roster, const std::vector<wire::HeartbeatMark>& marks,
                                        Random& random);

}  // namespace ashlar::member
