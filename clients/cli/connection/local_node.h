// Finds the node on this machine if the user names no endpoints, since it may listen on another address or port.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "connection/session.h"

namespace ashlar::cli {

/// If a route uses the default endpoint and nothing listens there, replaces it with the address in ashlard's
/// configuration.
void find_local_node(Common& common);
/// Returns the certificate of the node that is configured on this machine, or null if there is none or the user may not
/// read it.
std::shared_ptr<const TlsKeys> keys_of_local_node();
/// Like keys_of_local_node(), for a node whose settings are known. `setting` returns a setting's value by name.
std::shared_ptr<const TlsKeys> keys_of_node(const std::function<std::string(const std::string&)>& setting);

}  // namespace ashlar::cli
