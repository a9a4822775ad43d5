// Compares two instances of one plugin by their results, to learn whether their settings decide where keys live.
//
// The functions are pure. A difference proves that keys would move, but agreement holds only for the inputs tried.
#pragma once

#include <span>
#include <string>

#include "ashlar/partitioner.h"
#include "ashlar/replicator.h"
#include "ledger/agreed.h"

namespace ashlar::host {

/// Whether both give the same tokens to keys of many shapes, some of which are built from `values`, the values of the
/// settings that differ. Their plans need not agree, because the cluster stores its ring.
bool place_alike(const Partitioner& one, const Partitioner& other, std::span<const std::string> values);

/// Whether both give the same preference list to every partition of the cluster's rings, with the replication of each
/// table and with the replica counts that a later table is likely to have.
bool place_alike(const Replicator& one, const Replicator& other, const ledger::Agreed& agreed);

}  // namespace ashlar::host
