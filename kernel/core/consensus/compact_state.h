// Decides whether the next cluster metadata uses format 1000 because of its size. Small clusters keep the older
// formats, so that their nodes can still be downgraded.
#pragma once

#include <cstdint>

#include "consensus/cluster_view.h"
#include "ledger/ledger.h"

namespace ashlar::consensus {

/// Whether a node reads format 1000, according to gossip or, if it was not heard since the start, the node metadata.
bool reads_newest_format(const ledger::State& state, const ClusterView& view, NodeId node);

/// Whether the product of the members and partitions of `next` reaches `least`, and all members read format 1000.
bool should_be_compact(const ledger::State& state, const ledger::Agreed& next, const ClusterView& view,
                       std::uint64_t least);

}  // namespace ashlar::consensus
