// Determines the address by which other machines reach this one. The functions send no packets and never fail.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "ashlar/result.h"
#include "host/net/listen_address.h"

namespace ashlar::host {

/// Returns this machine's addresses, except loopback and IPv6 link-local ones. IPv4 addresses come first.
std::vector<std::string> machine_addresses();
/// Returns the local address from which a packet to `address` would be sent, or an empty string if there is no route.
std::string address_towards(const std::string& address);
/// Replaces the wildcard `[::]` by 0.0.0.0 if the operating system has no IPv6 support.
ListenAddress supported_listen_address(ListenAddress wanted);

/// Chooses the local address to advertise, from the routes to the seeds. All I/O goes through the injected functions.
class SeedRoutes {
public:
    using LookUp = std::function<Result<std::vector<std::string>>(const std::string& name)>;
    using Towards = std::function<std::string(const std::string& address)>;

    /// `own` lists the local addresses on which the node listens.
    SeedRoutes(std::vector<std::string> own, LookUp look_up, Towards towards);

    /// Resolves the seeds, each given as HOST:PORT. Returns true if there is a route to a seed other than this node.
    bool find(const std::vector<std::string>& seeds);
    /// Returns the local address that has a route to the most seeds. If none has a route, returns a local address that
    /// is itself a seed, or else the first local address.
    std::string best() const;
    /// The seeds that could not be resolved or have no route.
    const std::vector<std::string>& missing() const { return missing_; }

private:
    std::vector<std::string> own_;
    LookUp look_up_;
    Towards towards_;
    std::vector<std::size_t> leads_;  ///< For each local address, the number of other seeds that it has a route to.
    std::vector<bool> is_seed_;       ///< For each local address, whether a seed resolves to it.
    std::vector<std::string> missing_;
};

}  // namespace ashlar::host
