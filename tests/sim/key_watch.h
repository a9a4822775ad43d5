// A debugging aid for a value that was lost or has reappeared. It prints what the nodes store for the key named by the
// environment variable ASHLAR_SIM_KEY. The output goes to standard error, and does not affect the trace hash.
#pragma once

#include "ashlar/storage_engine.h"

namespace ashlar::sim {

/// Prints the versions and the causal context of a write to the watched key, in any table.
void watch_write(View node, const Write& write);
/// Reports that a node discards a range in which the watched key was written.
void watch_retirement(View node, const Retirement& retirement);

}  // namespace ashlar::sim
