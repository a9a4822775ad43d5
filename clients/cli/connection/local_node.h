// The node of this machine, for whoever names none: it may listen on an address of its own, or on other ports.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "connection/session.h"

namespace ashlar::cli {

/// Where a route is the usual one, and nothing listens there, it gets what ashlard's configuration says instead.
void find_local_node(Common& common);
/// The certificate of the node that is configured on this machine, for whoever may read it, as root may; empty: none.
std::shared_ptr<const TlsKeys> keys_of_local_node();
/// The same where its settings are known: `setting` gives the value of one.
std::shared_ptr<const TlsKeys> keys_of_node(const std::function<std::string(const std::string&)>& setting);

}  // namespace ashlar::cli
