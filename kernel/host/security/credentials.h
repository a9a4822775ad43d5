// What a node or client shows and whom it trusts, as read from PEM: its private key, its certificate with the path to
// the authority, and the authorities.
//
// Files of a company's authority may hold more than that: older certificates, every intermediate authority of the
// company, remarks. Only the path of the own certificate is kept for sending. Pure. Any thread.
#pragma once

#include <string_view>
#include <vector>

#include "ashlar/result.h"
#include "host/security/certificate.h"
#include "host/security/openssl_handle.h"

namespace ashlar::host {

/// PEM.
struct KeyTexts {
    std::string_view key;
    std::string_view certificates;  ///< the one that belongs to the key, and those on its path, in any order
    std::string_view authority;     ///< all certificates in it are trusted
};

struct Credentials {
    KeyHandle key;
    CertificateHandle own;
    std::vector<CertificateHandle> path;     ///< from the issuer of `own` on, without the one that signs itself
    std::vector<CertificateHandle> trusted;  ///< also intermediate ones: partial chains are accepted

    /// Fails with invalid_request and what is wrong.
    static Result<Credentials> read(const KeyTexts& texts);
    /// Makes sessions of this context show and trust them.
    Result<void> use_in(SSL_CTX& context) const;
};

/// The CAs of a verified chain, from the issuer of its first certificate towards the root. Verification ends at the
/// first trusted CA; the result continues through the trusted CAs above that one, because they can be revoked, too.
std::vector<Certificate> signing_cas(const STACK_OF(X509) * verified, const SSL_CTX& context);

/// The key, its certificate and the authorities of one text, in this order.
KeyTexts texts_of_bundle(std::string_view text);

}  // namespace ashlar::host
