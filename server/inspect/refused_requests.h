// Determines which consistency levels are unavailable or degraded because too few nodes are up (docs/consistency.md).
//
// It makes a coordinator's quorum check for each partition that has an unhealthy replica. Use it only on the event
// loop.
#pragma once

#include <string>
#include <vector>

#include "tables/catalogue.h"
#include "tables/replica_selection.h"

namespace ashlar::server {

/// The consistency levels and tables that are unavailable or degraded for at least some keys.
struct RefusedRequests {
    std::vector<Level> reads;         ///< A subset of one, quorum and all.
    std::vector<Level> writes;        ///< A subset of one, quorum and all.
    std::vector<std::string> tables;  ///< The tables whose default read or write level is unavailable.
    /// Those of `tables` that cannot be read, but still accept writes for every key.
    std::vector<std::string> writable_tables;
    /// The levels at which all reads succeed, but only because fallback nodes or incomplete replicas count.
    std::vector<Level> degraded_reads;
    /// The tables that are not in `tables`, but whose default read level is degraded. Their scans and strict reads
    /// fail.
    std::vector<std::string> degraded_tables;
    bool operator==(const RefusedRequests&) const = default;
};

RefusedRequests refused_now(tables::Catalogue& catalogue, const tables::Health& health);

}  // namespace ashlar::server
