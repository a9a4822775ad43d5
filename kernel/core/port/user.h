// The client that makes a request, as its certificate identifies it. The host has verified the certificate, and the
// node checks the permissions.
#pragma once

#include <cstdint>
#include <string>

#include "kit/revocation.h"
#include "kit/rights.h"

namespace ashlar::port {

struct User {
    kit::CertificateId certificate{};  ///< Its name is empty for an anonymous client, as without TLS.
    std::string address{};             ///< The client's address, for messages and the audit log.
    bool is_node = false;              ///< The certificate belongs to a node, and so has all permissions.
    WallTime expires{0};               ///< The earliest expiry in the certificate chain, or 0 for none.
    std::string library{};             ///< What the client called itself in `hello`.
    std::int32_t api_version = 0;      ///< The API version that the client stated in `hello`, or 0.
    bool omits_newest_value = false;   ///< See HelloRequest.omit_newest_value in ashlar.thrift.

    const std::string& name() const { return certificate.name; }

    // access::Guard caches the user's missing permissions in `by_table`. `known_in` tells it whether they are current.
    mutable std::uint64_t known_in = 0;
    mutable const kit::Rights* by_table = nullptr;
    /// The number that request::ClientNames has assigned to this client. Reset it to 0 after changing a field above.
    mutable std::uint32_t client_number = 0;
};

/// Returns the user that stands for the node itself, or for a client with a node's certificate.
inline User node_user() {
    return User{{}, {}, true};
}

/// The permission that a call requires, and what else the node must know before it passes the call on.
struct Need {
    kit::Rights rights;
    std::string what;     ///< Describes the call so that it can follow "may not", as in "drop table 'carts'".
    std::string table{};  ///< The table, if the permission is to read or write.
    /// The call is served even if it was queued while the process was paused, because running it late is harmless.
    bool may_be_late = false;
    /// Whether the change history and the audit log prefix the call's changes with the description in `what`.
    bool explains_changes = false;
};

}  // namespace ashlar::port
