// Keeps the replicas of a key on different machines, whatever the plugins know of them (decision 84).
//
// Rings without machines keep the order that the replicator chose. Pure, any thread.
#pragma once

#include <vector>

#include "ashlar/partitioner.h"
#include "ashlar/replicator.h"
#include "kit/clockwise.h"
#include "kit/member_sites.h"

namespace ashlar::ring {

/// Makes the preference lists of one ring. This is the only place where the kernel calls Replicator::walk.
class ReplicaPlacer {
public:
    ReplicaPlacer(const Replicator& replicator, const Ring& ring);

    /// Each data centre keeps the places that the replicator gave it. They go to the first node met of each machine,
    /// then to the second of each, and so on, so that nodes share a machine only where no other is left. The list is
    /// then cut to kit::fallback_nodes fallback nodes in each data centre.
    void place(Token token, const Replication& replication, Walk& walk);

private:
    void separate_machines(Walk& walk);
    void limit_fallback_nodes(Walk& walk) const;

    const Replicator& replicator_;
    const Ring& ring_;
    kit::MemberIndex index_;
    kit::MemberSites sites_;
    std::vector<std::uint32_t> met_;  ///< by machine; all 0 between calls
};

/// Makes a single preference list. Use PreferenceLists for all partitions of a ring.
inline void place_replicas(const Replicator& replicator, const Ring& ring, Token token, const Replication& replication,
                           Walk& walk) {
    ReplicaPlacer(replicator, ring).place(token, replication, walk);
}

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
