// The greeting is the first frame on a connection, in both directions. It determines whether two nodes may talk to each
// other, and in which protocol version.
//
// The frame holds one Greeting message in the oldest protocol that its sender supports. It is short, so that a
// connection from a foreign program costs little. The functions are pure.
#pragma once

#include <string>

#include "host/peers/peer_context.h"
#include "host/peers/peer_problem.h"
#include "wire/frame.h"

namespace ashlar::host {

/// The size limit of a greeting: three texts of at most 1,024 bytes, plus the frame's header and the lengths.
inline constexpr std::uint32_t greeting_bytes_max = 4096;

Bytes greeting_frame(const PeerSelf& self);

struct HeardGreeting {
    wire::Sender sender;
    wire::Greeting greeting;
};
/// Decodes a greeting. It accepts one from any cluster, so that the error for a mismatch can name both clusters.
Result<HeardGreeting> read_greeting(View frame);

/// Why two nodes cannot talk to each other.
struct Difference {
    PeerProblem problem = PeerProblem::none;  ///< `none` if the nodes are compatible.
    std::string sentence;                     ///< An explanation that names both nodes' values.
};
Difference difference(const PeerSelf& ours, const HeardGreeting& theirs);
/// Returns a log message about a frame from another cluster. It names both clusters if the frame is a greeting.
std::string other_cluster(const PeerSelf& ours, View frame);
/// Returns the newest protocol that both nodes support. Call it only if difference() found no problem.
std::uint8_t common_protocol(const wire::Greeting& ours, const wire::Greeting& theirs);

}  // namespace ashlar::host
