// This node's private key, certificate and trusted CAs, validated and ready for TLS.
//
// The object is immutable and may be used on any thread. A reload creates a new object, and existing sessions keep the
// one that they started with.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "ashlar/result.h"
#include "host/security/certificate.h"
#include "host/security/credentials.h"

namespace ashlar::host {

class TlsKeys {
public:
    /// Fails with invalid_request and a description of the problem. An expired certificate is accepted, because an
    /// expiry must not prevent a node from starting.
    static Result<std::shared_ptr<const TlsKeys>> make(const KeyTexts& texts);
    /// Like make(), for a bundle that contains the key, the node's certificate and the CA certificates in this order.
    static Result<std::shared_ptr<const TlsKeys>> from_bundle(std::string_view text);

    const Certificate& own() const { return own_; }
    /// The certificate of the node's chain that expires first, either its own or a CA's. Clients reject the node from
    /// then on.
    const Certificate& first_to_end() const { return first_to_end_; }
    /// The CAs of the node's certificate chain, from its issuer towards the root.
    const std::vector<Certificate>& chain() const { return chain_; }
    /// The host names and IP addresses that the node's certificate covers.
    const std::vector<std::string>& addresses() const { return addresses_; }
    const std::vector<Certificate>& authorities() const { return authorities_; }
    /// A hash of the files' contents, which shows whether they have changed.
    std::uint64_t mark() const { return mark_; }
    /// Whether the certificate is also valid for outgoing connections (extended key usage clientAuth).
    bool can_connect() const { return can_connect_; }
    /// The OpenSSL context for SSL_new(). The pointer is not const only because that function requires it.
    SSL_CTX* context() const { return context_.get(); }

private:
    TlsKeys() = default;

    std::unique_ptr<SSL_CTX, OpensslFree<SSL_CTX_free>> context_;
    Certificate own_;
    Certificate first_to_end_;
    std::vector<Certificate> chain_;
    std::vector<std::string> addresses_;
    std::vector<Certificate> authorities_;
    std::uint64_t mark_ = 0;
    bool can_connect_ = false;
};

}  // namespace ashlar::host
