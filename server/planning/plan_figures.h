// What a plan means for people: shares, movement, balance, and what the cluster survives. Pure; for rings of any size,
// running or described.
#pragma once

#include <map>
#include <set>

#include "balance/ring_plan.h"
#include "port/ring_request.h"
#include "ring/placement.h"
#include "server/planning/data_spread.h"

namespace ashlar::balance {

/// Bytes of one copy of each table, as they are sent from node to node. Nothing: all tables count as equally large.
using CopyBytes = std::map<TableId, std::uint64_t>;

/// What a DataSpread says of a range, as parts of a million.
std::uint32_t ppm_of(std::uint64_t spread);

/// Share of one copy of all data that each member holds: parts of a million.
std::map<NodeId, std::uint32_t> held_shares(const PlacedTables& placed, const DataSpread& spread,
                                            const CopyBytes& copies = {});
/// The busiest member's share over what its capacity entitles it to, x 1000.
std::uint32_t busiest(const Ring& ring, const std::map<NodeId, std::uint32_t>& shares);
/// The smallest losses over all partitions and tables, at the tables' own levels. `down`: nodes that are lost already.
port::Survival survival(const PlacedTables& placed, const std::string& datacentre, const std::set<NodeId>& down = {});

/// Fills in shares, movement, balance and survival; names, bytes and warnings are the caller's.
port::RingReport figures(const PlacedTables& now, const PlacedTables& then, const std::string& datacentre,
                         const DataSpread& spread, const CopyBytes& copies = {});

}  // namespace ashlar::balance
