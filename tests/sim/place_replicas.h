// Computes one preference list independently of the lists that a node has cached.
#pragma once

#include "ring/machines.h"

namespace ashlar::ring {

inline void place_replicas(const Replicator& replicator, const Ring& ring, Token token, const Replication& replication,
                           Walk& walk) {
    ReplicaPlacer(replicator, ring).place(token, replication, walk);
}

}  // namespace ashlar::ring
