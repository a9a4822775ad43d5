// The nodes behind a host name. A name may stand for a whole cluster, as that of a headless service in Kubernetes does.
#pragma once

#include "client/endpoint.h"

namespace ashlar::client {

/// The distinct IP addresses of a host, in the resolver's order. Throws a Fault if there are none.
std::vector<std::string> resolve(const std::string& host);

/// Returns the nodes behind a host name that resolved to `addresses`. Each address is normally a separate node. If
/// there is exactly one IPv4 and one IPv6 address, both are assumed to belong to the same node.
std::vector<Endpoint> nodes_at(const Endpoint& named, const std::vector<std::string>& addresses);

/// For requests that go to every node: replaces each name that has several addresses with one endpoint per address. A
/// name stays as it is if it does not resolve, or has both IPv4 and IPv6 addresses, which may belong to one node.
std::vector<Endpoint> each_node(const std::vector<Endpoint>& endpoints);

}  // namespace ashlar::client
