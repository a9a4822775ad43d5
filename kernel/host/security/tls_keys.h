// The private key, certificate and authority of this node, checked and ready for TLS.
//
// Immutable: sessions keep the keys they began with, and a reload makes new ones. Any thread.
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
    /// Fails with invalid_request and what is wrong. A certificate that has ended is taken: a date must not keep a node
    /// from starting.
    static Result<std::shared_ptr<const TlsKeys>> make(const KeyTexts& texts);
    /// The same from one text with the key, the node's certificate and the authority, in this order.
    static Result<std::shared_ptr<const TlsKeys>> from_bundle(std::string_view text);

    const Certificate& own() const { return own_; }
    /// The node's certificate, or that of an authority on its path: clients refuse the node once one of them has ended.
    const Certificate& first_to_end() const { return first_to_end_; }
    /// The CAs above the node's certificate (signing_cas).
    const std::vector<Certificate>& chain() const { return chain_; }
    /// Host names and IP addresses that the node's certificate is for.
    const std::vector<std::string>& addresses() const { return addresses_; }
    const std::vector<Certificate>& authorities() const { return authorities_; }
    /// The same files have the same.
    std::uint64_t mark() const { return mark_; }
    /// Others take the certificate from this node also when it connects to them (extended key usage clientAuth).
    bool can_connect() const { return can_connect_; }
    /// For SSL_new, which does not change what others see of it.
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
