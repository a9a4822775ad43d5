// Computes how new cluster metadata changes this node's data. The result is stored together with that metadata.
#pragma once

#include "base/token_ranges.h"
#include "ledger/ledger.h"
#include "ring/placement.h"

namespace ashlar::tables {

struct OwnershipChange {
    /// The tokens for which this node has become or is becoming a replica, and whose data it therefore lacks.
    std::vector<ledger::Gap> to_fill;
    /// The node now serves reads of additional tokens. It may have created versions there in the past that it no longer
    /// holds, so it must take a new writer ID (actor). See Change::complete_through.
    bool reads_more = false;
};

/// Compares this node's ranges in two versions of the cluster metadata. `before` must have a ring.
OwnershipChange ownership_change(const ring::Replicators& replicators, const ring::Seat& seat,
                                 const ledger::Agreed& before, const ledger::Agreed& now);

}  // namespace ashlar::tables
