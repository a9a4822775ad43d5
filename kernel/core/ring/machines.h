// Keeps the replicas of a key on different machines, even if the plugins know nothing of machines (decision 84).
//
// If no member of a ring names its machine, the replicator's order is kept. Any thread may use this.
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

    /// Builds the preference list of a token. It reorders the replicator's list within each data centre, so that the
    /// first node of each machine comes first, then the second of each, and so on. Replicas thus share a machine only
    /// if no other is left. Finally it keeps at most kit::fallback_nodes fallback nodes per data centre.
    void place(Token token, const Replication& replication, Walk& walk);

private:
    void separate_machines(Walk& walk);
    void limit_fallback_nodes(Walk& walk) const;

    const Replicator& replicator_;
    const Ring& ring_;
    kit::MemberIndex index_;
    kit::MemberSites sites_;
    std::vector<std::uint32_t> met_;  ///< The nodes seen so far on each machine. All are 0 between calls.
};

/// Rewrites a plan request for the partitioner. If a data centre is a single rack, its machines are presented as racks.
/// Neighbours on the ring then rarely share a machine, so ReplicaPlacer disturbs the balance very little.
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
