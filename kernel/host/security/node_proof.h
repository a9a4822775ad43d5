// Which node the other side of a connection has proven to be.
#pragma once

#include <string>

#include "ashlar/result.h"
#include "host/security/renewal.h"
#include "host/security/tls_session.h"

namespace ashlar::host {

/// Why a node without TLS is refused.
inline constexpr View tls_needed =
    "connected without TLS, which this node requires: create a certificate for that node with `ashlar cert node` and "
    "set its security.mode";

/// Behind the reason why a TLS handshake with a node that was dialled has failed.
inline constexpr View tls_missing =
    ". If security.mode is off on that node, create a certificate for it with `ashlar cert node` and turn TLS on";

/// The node's name. Fails with not_authorized and the reason if the certificate proves no node of our cluster.
Result<std::string> proven_node(const ProvenPeer& peer, const Certificate& ours, WallTime now);

}  // namespace ashlar::host
