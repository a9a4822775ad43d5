// The TLS credentials of a node or client, parsed from PEM: its private key, its certificate with the chain up to the
// CA, and the CAs that it trusts.
//
// Files from an external CA may also contain older certificates, unrelated intermediate CAs and comments. Only the
// chain of the certificate that matches the key is kept and sent to peers. The code is pure and may run on any thread.
#pragma once

#include <string_view>
#include <vector>

#include "ashlar/result.h"
#include "host/security/certificate.h"
#include "host/security/openssl_handle.h"

namespace ashlar::host {

/// The contents of the credential files, in PEM format.
struct KeyTexts {
    std::string_view key;
    std::string_view certificates;  ///< The key's certificate and its chain, in any order.
    std::string_view authority;     ///< The trusted CA certificates.
};

struct Credentials {
    KeyHandle key;
    CertificateHandle own;
    std::vector<CertificateHandle> path;     ///< The chain from the issuer of `own` upwards, without the root.
    std::vector<CertificateHandle> trusted;  ///< May include intermediate CAs, because partial chains are accepted.

    /// Parses the texts. Fails with invalid_request and a description of the problem.
    static Result<Credentials> read(const KeyTexts& texts);
    /// Configures `context` to present this certificate and to trust these CAs.
    Result<void> use_in(SSL_CTX& context) const;
};

/// Returns the CAs of a verified chain, from the certificate's issuer towards the root. Verification stops at the first
/// trusted CA, but the result includes the trusted CAs above it, because they can be revoked too.
std::vector<Certificate> signing_cas(const STACK_OF(X509) * verified, const SSL_CTX& context);

/// Splits a bundle, which contains the private key, its certificate and the CA certificates in this order.
KeyTexts texts_of_bundle(std::string_view text);

}  // namespace ashlar::host
