// Who asks: the name in a certificate. The host has judged the certificate; the node decides what its holder may do.
#pragma once

#include <cstdint>
#include <string>

#include "kit/revocation.h"
#include "kit/rights.h"

namespace ashlar::port {

struct User {
    kit::CertificateId certificate{};  ///< without a name: nobody's, as without TLS
    std::string address{};             ///< from where, for people
    bool is_node = false;              ///< the certificate is a node's, which may do everything
    WallTime expires{0};               ///< when the first certificate of its chain does; 0: never
    std::string library{};             ///< What the client called itself in `hello`.

    const std::string& name() const { return certificate.name; }

    // What access::Guard has worked out, so that a request takes one look.
    mutable std::uint64_t known_in = 0;
    mutable const kit::Rights* by_table = nullptr;
    /// The number that request::ClientNames has given this client. Reset it to 0 after changing a name above.
    mutable std::uint32_t client_number = 0;
};

/// The node itself, or whoever has its key.
inline User node_user() {
    return User{{}, {}, true};
}

/// What a call needs.
struct Need {
    kit::Rights rights;
    std::string what;     ///< that it does, to follow "may not": "drop table 'carts'"
    std::string table{};  ///< with the rights to read and write
};

}  // namespace ashlar::port
