// The client's side of the TLS handshake, with explanations of what can go wrong in it.
#pragma once

#include <functional>

#include "client/tls_keys.h"

using SSL = struct ssl_st;

namespace ashlar::client {

/// Throws a Fault unless the node is verified. `wait(to_write)` must block until the non-blocking socket is ready.
std::shared_ptr<SSL> tls_handshake(int descriptor, const std::string& host, const TlsKeys& keys,
                                   const std::function<void(bool)>& wait);

}  // namespace ashlar::client
