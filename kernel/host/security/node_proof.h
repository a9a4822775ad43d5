// Authenticates the other side of a connection as a node of this cluster.
#pragma once

#include <string>

#include "ashlar/result.h"
#include "host/security/renewal.h"
#include "host/security/tls_session.h"

namespace ashlar::host {

/// The reason given for rejecting a node that connects without TLS.
inline constexpr View tls_needed =
    "connected without TLS, which this node requires: create a certificate for that node with `ashlar cert node` and "
    "set its security.mode";

/// Advice that is appended to the error when the TLS handshake of an outgoing connection to a node fails.
inline constexpr View tls_missing =
    ". If security.mode is off on that node, create a certificate for it with `ashlar cert node` and turn TLS on";

/// Returns the peer's node name. Fails with not_authorized and the reason unless the peer has presented a valid node
/// certificate of this cluster.
Result<std::string> proven_node(const ProvenPeer& peer, const Certificate& ours, WallTime now);

}  // namespace ashlar::host
