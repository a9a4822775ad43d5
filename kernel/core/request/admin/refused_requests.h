// Finds out at which consistency levels requests are refused now, because too few nodes are up.
//
// Makes the same check as a coordinator before a request, for each partition with an owner in trouble. Loop only.
#pragma once

#include <string>
#include <vector>

#include "tables/catalogue.h"
#include "tables/replica_selection.h"

namespace ashlar::request {

/// Each level or table is refused for at least some keys. Empty: none is refused for lack of nodes.
struct RefusedRequests {
    std::vector<Level> reads;         ///< some of one, quorum, all
    std::vector<Level> writes;        ///< some of one, quorum, all
    std::vector<std::string> tables;  ///< tables whose default level for reads or writes is not reached
    bool operator==(const RefusedRequests&) const = default;
};

RefusedRequests refused_now(tables::Catalogue& catalogue, const tables::Health& health);

}  // namespace ashlar::request
