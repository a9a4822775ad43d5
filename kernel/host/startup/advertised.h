// How others reach this node: as the settings say, and else by the address that leads to the seeds.
#pragma once

#include <string>

#include "ashlar/host.h"
#include "host/startup/setup.h"

namespace ashlar::host {

/// Sets Setup::reached_at where a port listens on every address of the machine and no setting names one. Waits while
/// the machine has several, and no name of a seed has an address yet, as in containers that start at once.
void find_own_address(Setup& setup, Log& log);

/// What others are told of a port: the setting, such as "advertise_peers", or where it is bound.
std::string advertised(const Setup& setup, const char* setting, const std::string& bound);

/// Returns the address `bound`, with a wildcard replaced by the host of another advertised address.
std::string on_host_of(const std::string& advertised, const std::string& bound);

}  // namespace ashlar::host
