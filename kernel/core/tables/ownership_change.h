// Computes how new cluster metadata changes this node's data. The result is stored together with that metadata.
#pragma once

#include "base/token_ranges.h"
#include "ledger/ledger.h"
#include "ring/placement.h"

namespace ashlar::tables {

struct OwnershipChange {
    /// The tokens of which the node newly is or will be a replica, and whose data it therefore lacks.
    std::vector<ledger::Gap> to_fill;
    /// The node serves reads of additional tokens. Versions that it once created there may now be held only by others,
    /// so it becomes a new actor (Change::complete_through).
    bool reads_more = false;
};

/// `before` must have a ring.
OwnershipChange ownership_change(const ring::Replicators& replicators, const ring::Seat& seat,
                                 const ledger::Agreed& before, const ledger::Agreed& now);

}  // namespace ashlar::tables
