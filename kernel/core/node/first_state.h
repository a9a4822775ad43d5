// The node metadata of a node that starts for the first time.
#pragma once

#include "node/first_start.h"

namespace ashlar::node {

/// Returns metadata with a random node ID and no ring.
inline ledger::State first_state(const Identity& wanted, Random& random) {
    ledger::State state;
    state.cluster = wanted.cluster;
    state.name = wanted.name;
    state.partitioner = wanted.partitioner;
    state.engine = wanted.engine;
    state.clean = true;
    while (state.node.value == 0) state.node.value = random.next();
    return state;
}

}  // namespace ashlar::node
