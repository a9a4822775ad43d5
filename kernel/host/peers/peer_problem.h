// The reasons for refusing another node or closing a connection to it. Each has a counter named CHANNEL_PROBLEM.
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
    refused_identity,  ///< The peer did not authenticate as a node of this cluster.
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
    dropped,  ///< Messages for the peer were dropped because they had waited too long.
};

/// The names are in the order of PeerProblem.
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

/// Whether this node refused the peer, as opposed to losing or closing a connection.
constexpr bool is_refusal(PeerProblem problem) {
    return PeerProblem::refused_cluster <= problem && problem <= PeerProblem::refused_unread;
}

}  // namespace ashlar::host
