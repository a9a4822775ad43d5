// `ashlard --simulate-ring`, for `ashlar cluster simulate`: loads the partitioner and the replicator, and prints what
// they make of a cluster that is only described.
//
// The description is NAME=NUMBER, separated by commas: nodes, datacentres, racks, joining, leaving, replicas, level
// (as in port::Level), lost (as in balance::Lost). The answer is lines of NAME VALUE.
#pragma once

#include "host/config/flags.h"

namespace ashlar::host {

/// The exit code.
int simulate_ring(const Flags& flags);

}  // namespace ashlar::host
