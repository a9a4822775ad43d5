// Determines which consistency levels are unavailable because too few nodes are up.
//
// It makes a coordinator's quorum check for each partition that has an unhealthy replica. Use it only on the event
// loop.
#pragma once

#include <string>
#include <vector>

#include "tables/catalogue.h"
#include "tables/replica_selection.h"

namespace ashlar::server {

/// The consistency levels and tables that are unavailable for at least some keys.
struct RefusedRequests {
    std::vector<Level> reads;         ///< A subset of one, quorum and all.
    std::vector<Level> writes;        ///< A subset of one, quorum and all.
    std::vector<std::string> tables;  ///< The tables whose default read or write level is unavailable.
    bool operator==(const RefusedRequests&) const = default;
};

RefusedRequests refused_now(tables::Catalogue& catalogue, const tables::Health& health);

}  // namespace ashlar::server
