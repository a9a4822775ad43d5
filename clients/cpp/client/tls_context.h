// The TLS rules for every outgoing connection, whether it leads to a node or to another server.
#pragma once

#include <memory>
#include <string>

#include <openssl/ssl.h>

#include "ashlar/result.h"

namespace ashlar::client {

/// Returns a context that verifies the server. It trusts no CA yet, and presents no certificate.
Result<std::shared_ptr<SSL_CTX>> new_client_context();

/// Requires that the server's certificate is valid for this host name or address. A name is also sent in the handshake,
/// because some proxies route by it. Returns false if OpenSSL rejects the name.
bool expect_host(SSL* ssl, const std::string& host);

}  // namespace ashlar::client
