// Folds the amounts that nodes added to a counter before an epoch into one sum, so that a counter does not grow with
// every node that joins and leaves.
//
// The sum is stored as a new version, whose dot belongs to no node and records the last epoch that was summed. The
// entry's causal context covers all versions from the summed epochs (kit/context.h). An ordinary merge therefore drops
// the individual amounts, and any earlier sum, in favour of this sum. All replicas hold the same past amounts, so they
// all create the same version.
#pragma once

#include "state.h"

namespace ashlar::crdt {

/// Replaces the amounts that were added before `epoch` with one sum per counter. If a sum would overflow 64 bits, it
/// changes nothing and returns false, and the caller must leave the causal context unchanged too.
bool sum_past(State& state, std::uint64_t epoch);

}  // namespace ashlar::crdt
