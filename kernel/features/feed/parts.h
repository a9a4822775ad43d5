// What the parts of the feed share. Everything here must outlive them.
#pragma once

#include <functional>

#include "features/feed/messages.h"
#include "node/interfaces.h"

namespace ashlar::feed {

/// A waiting client is answered this long after the first notice of a write, so that all replicas wake it only once.
inline constexpr Duration gather_time = milliseconds(10);
/// A call continues without a member that has not responded for this long.
inline constexpr Duration response_time_most = milliseconds(500);

/// Sends a message on the peer link. A message to this node is delivered before the call returns. Returns false if the
/// message was not taken.
using Send = std::function<bool(const port::Turn&, NodeId, const wire::Message&)>;

/// A follower must never keep a state that one failure could undo, or miss a write during a rebalancing.
inline constexpr request::ReadOptions feed_reads{.both_rings = true, .writes_back = true, .any_key_size = true};

struct Parts : node::Environment, node::Metadata, node::Peers {
    request::InternalReads& reads;
    std::function<std::optional<Instant>()> in_sync_at;  ///< See node::Storage.
};

/// Fails a call that has had no effect.
inline void refuse_call(const port::Turn& turn, port::Ticket ticket, Error error) {
    port::Failure failure;
    if (error.code == Code::overloaded) failure.retry_after = milliseconds(100);
    failure.error = std::move(error);
    turn.effects.refuse(ticket, failure);
}

}  // namespace ashlar::feed
