// A summary of the ring for display: each member's share, the data that is moving between members, and how many more
// failures the cluster tolerates. It visits every partition, using the preference lists that the node already has. Use
// it only on the event loop.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "ashlar/types.h"
#include "ledger/agreed.h"
#include "ledger/changes.h"
#include "member/members.h"
#include "ring/replicators.h"
#include "server/planning/ring_request.h"

namespace ashlar::server {

/// Data that one node sends to another. Shares are in parts per million of one copy of all data.
struct DataFlow {
    NodeId from, to;
    std::uint32_t share = 0;
};

struct RingView {
    std::map<NodeId, std::uint32_t> held;  ///< Each member's share.
    std::vector<DataFlow> flows;           ///< Sorted by share, largest first.
    Survival may_lose;                     ///< The failures tolerated in addition to the nodes that are down.
};

RingView ring_view(const ledger::Agreed& agreed, const ring::Replicators& replicators, const std::string& datacentre,
                   const std::set<NodeId>& down);

/// The current view of a running node's ring. It is computed again only when the epoch or the set of nodes that are
/// down has changed.
class CachedRingView {
public:
    CachedRingView(const ledger::Changes& changes, const member::Members& members, const ring::Replicators& replicators)
        : changes_(changes), members_(members), replicators_(replicators) {}
    const RingView& get();

private:
    const ledger::Changes& changes_;
    const member::Members& members_;
    const ring::Replicators& replicators_;
    Epoch epoch_;
    std::set<NodeId> down_;
    RingView view_;
};

}  // namespace ashlar::server
