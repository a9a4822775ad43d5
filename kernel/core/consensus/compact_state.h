// Decides whether the next cluster metadata is large enough to use the compact encoding, format 1000. Small clusters
// keep the older formats, so that their nodes can still be downgraded.
#pragma once

#include <cstdint>

#include "consensus/cluster_view.h"
#include "ledger/ledger.h"

namespace ashlar::consensus {

/// Whether a node can read format 1000, judging by its protocol version in gossip or else by the last stored one.
bool reads_newest_format(const ledger::State& state, const ClusterView& view, NodeId node);

/// Whether to encode `next` compactly: members * partitions must reach `least`, and all members must read the format.
bool should_be_compact(const ledger::State& state, const ledger::Agreed& next, const ClusterView& view,
                       std::uint64_t least);

}  // namespace ashlar::consensus
