// Derives a node's initial roster entry, seed addresses and plugins from its Parts.
#pragma once

#include <map>
#include <string>

#include "node/node.h"
#include "tables/catalogue.h"

namespace ashlar::node {

std::map<std::string, tables::LoadedResolver> loaded_resolvers(const Parts& parts);
/// Returns the loaded replicators. The one in the node metadata is the default for rings that do not name theirs.
ring::Replicators loaded_replicators(const Parts& parts);
member::Rules cluster_of(const Parts& parts);
/// Returns this node's own gossip entry. Stored node metadata takes precedence over the configuration.
wire::RosterEntry self_of(const Parts& parts);

}  // namespace ashlar::node
