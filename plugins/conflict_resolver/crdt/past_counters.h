// Folds the amounts that nodes added to a counter before an epoch into one sum, so that a counter does not grow with
// every node that joins and leaves.
//
// The sum is a version of its own, whose dot belongs to no node and names the last epoch that it covers. The entry's
// causal context covers all versions of those epochs (kit/context.h), so in any merge the sum supersedes the amounts
// that it was made of, and a later sum supersedes it. Every replica creates the same version, because all of them hold
// the same past amounts. Merging therefore needs no special rule.
#pragma once

#include "state.h"

namespace ashlar::crdt {

/// Replaces the amounts from before `epoch` with their sums. Returns false, and changes nothing, if a sum would
/// overflow 64 bits. The caller must then not mark those epochs as seen in the causal context either.
bool sum_past(State& state, std::uint64_t epoch);

}  // namespace ashlar::crdt
