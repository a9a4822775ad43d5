// The references and constants that the feed's components share. Whatever is referred to must outlive them.
#pragma once

#include <functional>

#include "features/feed/messages.h"
#include "node/interfaces.h"

namespace ashlar::feed {

/// After the first replica reports a write, a waiting client is answered only after this delay, so that the other
/// replicas' reports of the same write do not wake it again.
inline constexpr Duration gather_time = milliseconds(10);
/// A call continues without a member that has not responded for this long.
inline constexpr Duration response_time_most = milliseconds(500);

/// Sends a message on the peer link. A message to this node is delivered before the call returns. Returns false if the
/// message could not be sent.
using Send = std::function<bool(const port::Turn&, NodeId, const wire::Message&)>;

/// The feed's reads return only values that a quorum holds, and miss no write during rebalancing (see ReadOptions).
inline constexpr request::ReadOptions feed_reads{.both_rings = true, .writes_back = true, .any_key_size = true};

struct Parts : node::Environment, node::Metadata, node::Peers {
    request::InternalReads& reads;
    std::function<std::optional<Instant>()> in_sync_at;  ///< When all local data was last verified on other replicas.
};

/// Rejects a call, and tells the client that it is safe to retry.
inline void refuse_call(const port::Turn& turn, port::Ticket ticket, Error error) {
    turn.effects.refuse(ticket, port::Failure(std::move(error)));
}

}  // namespace ashlar::feed
