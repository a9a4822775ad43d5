// The exchange that large clusters use: heartbeats travel in the digest, and entries are sent only when they have news
// (docs/internals/decisions/112-heartbeats-in-the-digest.md).
//
// A digest has a mark for every node. The receiver takes the heartbeats that are higher than its own, and answers with
// the marks that are higher on its side, with the entries of which it holds a later version, and with requests for
// the others. A heartbeat is taken even if the entry lags, so a burst of news cannot make a live node look silent.
//
// A mark is believed only for a known incarnation, and only up to heartbeat_slack above the version that this node
// holds. Anything else must come in an entry, which the roster checks (roster.h). Marks and peers are both sorted, so
// each function is one pass over two arrays. Loop only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "ashlar/host.h"
#include "member/roster.h"

namespace ashlar::member {

/// The marks of all peers and of this node.
std::vector<wire::HeartbeatMark> heartbeat_digest(const Roster& roster);

struct TakenHeartbeats {
    std::vector<Peer*> advanced;             ///< peers whose heartbeat rose; valid until a node is added or removed
    std::optional<wire::HeartbeatMark> own;  ///< the mark about this node
};
TakenHeartbeats take_heartbeats(Roster& roster, const std::vector<wire::HeartbeatMark>& marks, Instant now);

/// The answer is two messages, so that each keeps the size limit.
struct HeartbeatAnswer {
    wire::GossipDelta entries;
    wire::GossipDelta heartbeats;
};
/// If the entries do not all fit, those of nodes that one side does not know go first.
HeartbeatAnswer answer_heartbeat_digest(const Roster& roster, const std::vector<wire::HeartbeatMark>& marks,
                                        Random& random);

}  // namespace ashlar::member
