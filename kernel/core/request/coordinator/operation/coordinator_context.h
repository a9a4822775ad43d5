// The parts of the node that all components of the coordinator use.
#pragma once

#include "access/guard.h"
#include "ashlar/partitioner.h"
#include "member/members.h"
#include "port/limits.h"
#include "request/memory_pools.h"
#include "request/versions/dot_counters.h"
#include "request/versions/recent_requests.h"
#include "tables/catalogue.h"
#include "tables/epoch_fence.h"
#include "tables/hybrid_clock.h"
#include "tables/past_actors.h"
#include "tables/replica_selection.h"

namespace ashlar::request {

struct CoordinatorContext {
    const Partitioner& partitioner;
    const port::Limits& limits;
    tables::Catalogue& catalogue;
    DotCounters& dots;
    const tables::Health& health;
    tables::HybridClock& stamps;
    const tables::EpochFence& fence;
    RequestMemory& requests;
    tables::PastActors& past;
    access::Guard& guard;
    member::Members& members;
    MemoryPools& memory;
};

}  // namespace ashlar::request
