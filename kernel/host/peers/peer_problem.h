// Why another node is refused, or a connection to it ended. Each is a counter: CHANNEL_PROBLEM.
#pragma once

#include <cstdint>
#include <iterator>

#include "ashlar/types.h"

namespace ashlar::host {

enum class PeerProblem : std::uint8_t {
    none,
    refused_cluster,
    refused_protocol,
    refused_parts,
    refused_self,
    refused_another_node,
    refused_stale_incarnation,
    refused_malformed,
    refused_identity,  ///< it has not proven to be a node of this cluster
    refused_connections,
    refused_connections_per_address,
    refused_unread,
    dial_failed,
    closed_by_peer,
    closed_error,
    closed_no_greeting,
    closed_silent,
    closed_send_timeout,
    closed_buffers_full,
    closed_moved,
    closed_superseded,
    closed_shutdown,
    closed_idle,
    dropped,  ///< what waited for it too long
};

/// In the order of PeerProblem.
inline constexpr View peer_problem_names[] = {"none",
                                              "refused_cluster",
                                              "refused_protocol",
                                              "refused_parts",
                                              "refused_self",
                                              "refused_another_node",
                                              "refused_stale_incarnation",
                                              "refused_malformed",
                                              "refused_identity",
                                              "refused_connections",
                                              "refused_connections_per_address",
                                              "refused_unread",
                                              "dial_failed",
                                              "closed_by_peer",
                                              "closed_error",
                                              "closed_no_greeting",
                                              "closed_silent",
                                              "closed_send_timeout",
                                              "closed_buffers_full",
                                              "closed_moved",
                                              "closed_superseded",
                                              "closed_shutdown",
                                              "closed_idle",
                                              "dropped"};
static_assert(std::size(peer_problem_names) == static_cast<std::size_t>(PeerProblem::dropped) + 1);

constexpr View name_of(PeerProblem problem) {
    return peer_problem_names[static_cast<std::size_t>(problem)];
}

/// This node does not talk to that one, or not so.
constexpr bool is_refusal(PeerProblem problem) {
    return PeerProblem::refused_cluster <= problem && problem <= PeerProblem::refused_unread;
}

}  // namespace ashlar::host
