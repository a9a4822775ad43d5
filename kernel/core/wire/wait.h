// What a request waited for. Responses between nodes carry this.
#pragma once

#include <array>
#include <cstdint>

#include "ashlar/types.h"

namespace ashlar::wire {

/// The numbers are sent between nodes, and the names are part of the client API.
enum class WaitCause : std::uint8_t {
    none,
    queue,    ///< Other writes of the key, an earlier round of a serial table, or memory and threads for scans.
    disk,     ///< A read on a worker thread, or a sync.
    stall,    ///< The node's event loop was not running.
    network,  ///< The part of a round trip that the other node did not account for.
    silent,   ///< The node did not respond, so the request went on without it or timed out.
    ring,     ///< The nodes disagreed about the ring or about the leader of the key.
    unknown,  ///< No cause was recorded.
};
inline constexpr std::array<View, 8> wait_cause_names{"none",    "queue",  "disk", "stall",
                                                      "network", "silent", "ring", "unknown"};
static_assert(wait_cause_names.size() == static_cast<std::size_t>(WaitCause::unknown) + 1);

constexpr View name_of(WaitCause cause) {
    return wait_cause_names[static_cast<std::size_t>(cause)];
}

/// The cause and the length of a wait. A node ID of 0 stands for the node that holds or sends this value.
struct Wait {
    WaitCause cause = WaitCause::none;
    NodeId node = {};
    NodeId from = {};  ///< For WaitCause::network, the other end of the link.
    Duration time{0};

    /// A write slowdown is a queue whose `from` is the node itself. Older releases show it as an ordinary queue.
    static Wait write_slowdown(NodeId node, Duration time) { return {WaitCause::queue, node, node, time}; }
    bool is_write_slowdown() const { return cause == WaitCause::queue && from.value != 0 && from == node; }
    /// Returns a copy in which the node IDs that are 0 are replaced by `holder`.
    Wait seen_at(NodeId holder) const {
        const bool lacks_from = cause == WaitCause::network && from.value == 0;
        return {cause, node.value == 0 ? holder : node, lacks_from ? holder : from, time};
    }
};

/// The waits that a node reports with a response. It is empty if the node took a millisecond or less.
struct Waited {
    Wait longest = {};
    Duration total{0};
};

}  // namespace ashlar::wire
