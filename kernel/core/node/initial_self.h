// Derives a node's initial roster entry, seed addresses and plugins from its Parts.
#pragma once

#include <map>
#include <string>

#include "node/node.h"
#include "tables/catalogue.h"

namespace ashlar::node {

std::map<std::string, tables::LoadedResolver> loaded_resolvers(const Parts& parts);
/// A ring that names no replicator uses the one that the ledger records.
ring::Replicators loaded_replicators(const Parts& parts);
member::Rules cluster_of(const Parts& parts);
/// Returns this node's roster entry. Where the ledger and the configuration differ, the ledger wins.
wire::RosterEntry self_of(const Parts& parts);

}  // namespace ashlar::node
