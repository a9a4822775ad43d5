// Implements `ashlard --simulate-ring` for `ashlar cluster simulate`. It loads the partitioner and the replicator, and
// prints how they would lay out a hypothetical cluster.
//
// The description is a comma-separated list of NAME=NUMBER, with the names nodes, datacentres, racks, joining, leaving,
// replicas, level (as in port::Level) and lost (as in Lost). The output consists of lines of the form NAME
// VALUE.
#pragma once

#include "host/config/flags.h"

namespace ashlar::server {

/// Returns the exit code.
int simulate_ring(const host::Flags& flags);

}  // namespace ashlar::server
