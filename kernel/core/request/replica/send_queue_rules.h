// What a node does with a large entry that does not fit into its send queue to another node.
//
// A queue that has no room for a small message belongs to a node that has stopped reading. A few large entries can
// fill the queue to a healthy node, however. A large write therefore waits for room, and a large response is replaced
// by an error that tells the coordinator to retry.
#pragma once

#include <cstddef>

#include "ashlar/result.h"

namespace ashlar::request {

/// Messages with entries above this size can fill the send queue to a healthy node in one burst.
inline constexpr std::size_t bulky_entry_bytes = 32 * 1024;

/// The error that is sent in place of a bulky response that does not fit into the send queue.
inline Error no_room_for_response() {
    return fail(Code::overloaded, "the replica's send queue is full (limits.peer_queue_bytes): retry later");
}

}  // namespace ashlar::request
