// Determines the addresses that this node advertises: those in the settings, or else the local address that has a route
// to the seeds.
#pragma once

#include <string>

#include "ashlar/host.h"
#include "host/startup/setup.h"

namespace ashlar::host {

/// Sets Setup::reached_at if a port listens on a wildcard address and has no advertise setting. If the machine has
/// several addresses and no seed resolves yet, as when containers start together, the function waits for up to 20
/// seconds.
void find_own_address(Setup& setup, Log& log);

/// Returns the address to advertise for a port: the value of `setting`, such as "advertise_peers", or else the bound
/// address with any wildcard replaced.
std::string advertised(const Setup& setup, const char* setting, const std::string& bound);

/// Returns the address `bound`. If its host is a wildcard, that is replaced by the host of `advertised`.
std::string on_host_of(const std::string& advertised, const std::string& bound);

}  // namespace ashlar::host
