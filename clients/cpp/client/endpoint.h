// The address of a node, written as "host:port" or "[IPv6 address]:port".
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "ashlar/result.h"

namespace ashlar::client {

struct Endpoint {
    std::string host;
    std::uint16_t port = 0;
    std::vector<std::string> addresses = {};  ///< Empty until the host has been resolved (see addresses.h).
    bool shares_host = false;                 ///< The host has several nodes, and `addresses` has only this node's.

    bool operator==(const Endpoint&) const = default;
    /// The address that distinguishes this node from the others of its host. Empty if there are no others.
    std::string own_address() const { return shares_host ? addresses.front() : std::string(); }
    /// "host:port", followed by " at ADDRESS" if the host has other nodes.
    std::string text() const;
};

/// Whether the host is an IP address rather than a name.
bool is_address(const std::string& host);
/// Whether the host is a loopback name or address.
inline bool is_loopback(const std::string& host) {
    return host == "localhost" || host == "::1" || host.starts_with("127.");
}
/// Parses a comma-separated list. A host without a port takes `default_port`.
Result<std::vector<Endpoint>> parse_endpoints(std::string_view list, std::uint16_t default_port);

}  // namespace ashlar::client
