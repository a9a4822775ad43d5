// Decides whether the next cluster metadata uses format 1000 because of its size. Small clusters keep the older
// formats, so that their nodes can still be downgraded.
#pragma once

#include <cstdint>

#include "consensus/cluster_view.h"
#include "ledger/ledger.h"

namespace ashlar::consensus {

/// Whether a node reads format 1000, according to gossip or, if it was not heard since the start, the node metadata.
bool reads_newest_format(const ledger::State& state, const ClusterView& view, NodeId node);

/// True if the members times the partitions of `next` reach `least`, and every member of both states reads the format.
bool should_be_compact(const ledger::State& state, const ledger::Agreed& next, const ClusterView& view,
                       std::uint64_t least);

}  // namespace ashlar::consensus
