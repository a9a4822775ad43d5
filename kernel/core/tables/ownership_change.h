// What a newer agreed state asks of this node. Known before the state is stored, and stored with it. Pure.
#pragma once

#include "base/token_ranges.h"
#include "ledger/ledger.h"
#include "ring/placement.h"

namespace ashlar::tables {

struct OwnershipChange {
    /// It owns these tokens from now on, or will, in tables where it neither did nor would before: it lacks their data.
    std::vector<ledger::Gap> to_fill;
    /// Reads are asked of it that were not before. Versions that it once named there may be held by others only, so it
    /// goes on as another actor (Change::complete_through).
    bool reads_more = false;
};

/// `before` must have a ring.
OwnershipChange ownership_change(const ring::Replicators& replicators, const ring::Seat& seat,
                                 const ledger::Agreed& before, const ledger::Agreed& now);

}  // namespace ashlar::tables
