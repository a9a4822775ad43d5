// The statistics of a plan: each member's share, the data moved, the balance and the failures that the cluster
// tolerates. The functions are pure, and work for real and simulated rings of any size.
#pragma once

#include <map>
#include <set>

#include "balance/ring_plan.h"
#include "ring/placement.h"
#include "server/planning/data_spread.h"
#include "server/planning/ring_request.h"

namespace ashlar::server {

/// The size of one copy of each table, as sent between nodes. If the map is empty, all tables count as equally large.
using CopyBytes = std::map<TableId, std::uint64_t>;

/// Converts a result of DataSpread::of() to parts per million.
std::uint32_t ppm_of(std::uint64_t spread);

/// Returns each member's share of one copy of all data, in parts per million.
std::map<NodeId, std::uint32_t> held_shares(const balance::PlacedTables& placed, const DataSpread& spread,
                                            const CopyBytes& copies = {});
/// Returns the highest ratio, in thousandths, of a member's share to the share that its capacity entitles it to.
std::uint32_t busiest(const Ring& ring, const std::map<NodeId, std::uint32_t>& shares);
/// Returns how many nodes, racks and machines can fail while every partition of every table still meets the table's
/// consistency levels. `down` lists the nodes that have already failed.
Survival survival(const balance::PlacedTables& placed, const std::string& datacentre,
                  const std::set<NodeId>& down = {});

/// Computes shares, movement, balance and fault tolerance. The caller adds names, byte counts and warnings.
RingReport figures(const balance::PlacedTables& now, const balance::PlacedTables& then, const std::string& datacentre,
                   const DataSpread& spread, const CopyBytes& copies = {});

}  // namespace ashlar::server
