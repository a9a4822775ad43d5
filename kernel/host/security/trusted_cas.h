// Reads CA certificates and makes a TLS context trust them. The code is pure and may run on any thread.
#pragma once

#include <string_view>
#include <vector>

#include "ashlar/result.h"
#include "host/security/openssl_handle.h"

namespace ashlar::host {

/// Returns the certificates in a PEM text, which may be none. Fails with invalid_request if one of them is corrupt.
Result<std::vector<CertificateHandle>> read_certificates(std::string_view text);

/// Makes `context` accept the certificates that these CAs have issued. An intermediate CA is trusted without its root.
void trust_cas(SSL_CTX& context, const std::vector<CertificateHandle>& cas);

}  // namespace ashlar::host
