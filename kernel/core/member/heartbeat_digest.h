// The exchange that large clusters use: heartbeats travel in the digest, and entries are sent only when they have news
// (docs/internals/decisions/112-heartbeats-in-the-digest.md).
//
// A digest has a mark for every node. The receiver adopts the heartbeats that are higher than those it knows. It
// responds with the marks that are higher on its side, the entries that it has in a later version, and requests for the
// entries that it lacks. A heartbeat is adopted even if its entry lags, so a burst of news cannot make a live node look
// silent.
//
// A mark counts only for a known incarnation, and only up to heartbeat_slack above the version of the entry that this
// node holds. Larger changes must arrive in an entry, which the roster checks (roster.h). Marks and peers are both
// sorted, so each function makes one pass over two arrays. Event loop only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "ashlar/host.h"
#include "member/roster.h"

namespace ashlar::member {

/// Returns a mark for each peer and for this node, sorted by node ID.
std::vector<wire::HeartbeatMark> heartbeat_digest(const Roster& roster);

struct MergedHeartbeats {
    /// The peers whose heartbeat rose. The pointers are valid until a node is added or removed.
    std::vector<Peer*> advanced;
    std::optional<wire::HeartbeatMark> own;  ///< The mark about this node.
};
MergedHeartbeats merge_heartbeats(Roster& roster, const std::vector<wire::HeartbeatMark>& marks, Instant now);

/// The response consists of two messages, so that each stays within the size limit.
struct HeartbeatAnswer {
    wire::GossipDelta entries;
    wire::GossipDelta heartbeats;
};
/// If not all entries fit, those of nodes that one side does not know at all take priority.
HeartbeatAnswer answer_heartbeat_digest(const Roster& roster, const std::vector<wire::HeartbeatMark>& marks,
                                        Random& random);

}  // namespace ashlar::member
