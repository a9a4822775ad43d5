// Keeps the replicas of a key on different machines, whatever the plugins know of them (decision 84).
//
// Rings without machines pass through unchanged. Pure, any thread.
#pragma once

#include <vector>

#include "ashlar/partitioner.h"
#include "ashlar/replicator.h"

namespace ashlar::ring {

/// The preference list of a token: the only way in which the kernel calls Replicator::walk. Each data centre keeps the
/// places that the replicator gave it. They go to the first node met of each machine, then to the second of each, and
/// so on: so owners, and the stand-ins behind them, share a machine only where no other is left.
void place_replicas(const Replicator& replicator, const Ring& ring, Token token, const Replication& replication,
                    Walk& walk);

/// A request as the partitioner gets it. Where all of a data centre is one rack, its machines count as
/// racks: then neighbours on the ring seldom share one, and place_replicas() has little to shift out of balance.
class MachinesAsRacks {
public:
    explicit MachinesAsRacks(const PlanRequest& asked);
    MachinesAsRacks(const MachinesAsRacks&) = delete;
    MachinesAsRacks& operator=(const MachinesAsRacks&) = delete;
    const PlanRequest& request() const { return request_; }

private:
    std::vector<Member> members_;
    Ring current_;
    PlanRequest request_;
};

}  // namespace ashlar::ring
