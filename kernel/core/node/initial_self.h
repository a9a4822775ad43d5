// What a node starts with: its roster entry, the addresses it contacts first, and its resolvers. Pure.
#pragma once

#include <map>
#include <string>

#include "node/node.h"
#include "tables/catalogue.h"

namespace ashlar::node {

std::map<std::string, tables::LoadedResolver> loaded_resolvers(const Parts& parts);
/// Those that are loaded. Rings that name none live by the one that the ledger remembers.
ring::Replicators loaded_replicators(const Parts& parts);
member::Rules cluster_of(const Parts& parts);
/// This node's roster entry. Where ledger and configuration differ, the ledger is right.
wire::RosterEntry self_of(const Parts& parts);

}  // namespace ashlar::node
