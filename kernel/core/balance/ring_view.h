// The ring as people look at it: who holds how much, what moves from whom to whom, and what may be lost now. Pure;
// walks the whole ring.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "ashlar/types.h"
#include "ledger/agreed.h"
#include "port/ring_request.h"
#include "ring/replicators.h"

namespace ashlar::balance {

/// Data that one node sends to another. Shares are parts of a million of one copy of all data.
struct DataFlow {
    NodeId from, to;
    std::uint32_t share = 0;
};

struct RingView {
    std::map<NodeId, std::uint32_t> held;  ///< the share of each member
    std::vector<DataFlow> flows;           ///< the largest first
    port::Survival may_lose;               ///< beside those that are down
};

RingView ring_view(const ledger::Agreed& agreed, const ring::Replicators& replicators, const std::string& datacentre,
                   const std::set<NodeId>& down);

}  // namespace ashlar::balance
