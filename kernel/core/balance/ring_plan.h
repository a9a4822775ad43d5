// Computes the target ring for an operator's request, and begins the rebalancing in the cluster metadata.
//
// The partitioner assigns the partitions, which then move to their new replicas in steps (move_steps.h). Another plan
// may follow before the last one has finished, in which case partitions that have not moved yet go straight to the
// newest ring. These functions are pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "ashlar/partitioner.h"
#include "ledger/agreed.h"
#include "ring/replicators.h"

namespace ashlar::balance {

/// The changes that a plan should make. Without any, partitions may still be reassigned according to `loads`.
struct RingEdit {
    std::vector<Member> join;    ///< New members.
    std::vector<NodeId> leave;   ///< These nodes remain members until their data has moved.
    std::vector<NodeId> dead;    ///< These nodes are force-removed. Data that only they held is lost.
    std::vector<Member> change;  ///< Members with another capacity, rack or data centre.
    std::vector<std::pair<NodeId, Member>> replace;  ///< The new member takes over the place of an old one.
    std::vector<std::pair<TableId, Replication>> replication;
    std::string replicator;   ///< The plugin that is to place keys, or empty to keep the current one.
    std::vector<Token> cuts;  ///< The partitions are split at these tokens before planning (cut_ring.h).
    /// The load of each partition of the target ring, or empty to assign the partitions by node capacity alone.
    std::vector<ClaimLoad> loads;
    /// The partitioner uses these weights in place of the members' capacities. The ring keeps the real capacities.
    std::vector<std::pair<NodeId, std::uint32_t>> weights;
    std::vector<std::string> machines{};  ///< The names of the machines of new and changed members.
};

struct WantedRing {
    Ring ring;
    std::vector<std::pair<TableId, Replication>> replication;  ///< The tables whose replication changes.
    std::vector<NodeId> dead;
    std::uint64_t plan = 0;  ///< A non-zero ID. The same edit of the same ring always gets the same ID.
    /// The name of this ring's replicator, or empty for the configured one, as in ledger::Agreed::replicator.
    std::string replicator{};
    /// The name of the configured replicator, which applies to rings that do not name another.
    std::string usual_replicator{};
    std::vector<std::string> machines{};  ///< A copy of RingEdit::machines.
};

/// A ring, its tables, and the replicator that places their keys.
struct PlacedTables {
    const Ring& ring;
    const std::vector<port::Table>& tables;
    const Replicator& replicator;
    /// A cache of the preference lists that lists() has computed.
    mutable std::vector<std::shared_ptr<const ring::PreferenceLists>> known{};

    /// Returns the ring's preference lists for these replication settings, and computes them if necessary.
    std::shared_ptr<const ring::PreferenceLists> lists(const Replication& replication) const;
};

/// Returns the preference lists of all tables in the target ring of this node's current metadata. Event loop only.
std::vector<std::shared_ptr<const ring::PreferenceLists>> served_lists(const ledger::Agreed& state,
                                                                       const ring::Replicators& replicators);

/// Fails with invalid_request if the nodes of one of these machines would be in different racks, which means that
/// either a rack is wrong or two machines have the same name.
Result<void> check_machine_places(std::span<const Member> members, const std::vector<std::string>& machines);

/// Returns the replication of the table that has the most replicas per key.
Replication widest_replication(const std::vector<port::Table>& tables);
/// Returns how many consecutive partitions of the ring should be assigned to different nodes.
std::uint32_t neighbours_of(const std::vector<port::Table>& tables);

/// Computes the target ring. Fails with an explanation if the edit is invalid for the current cluster.
Result<WantedRing> plan_ring(const ledger::Agreed& state, const RingEdit& edit, const Partitioner& partitioner,
                             const ring::Replicators& replicators);

/// Returns a plan's ID (WantedRing::plan), which is a hash of the cluster metadata before and after the change.
std::uint64_t plan_number(const ledger::Agreed& state, const WantedRing& wanted);
/// Returns whether plan_ring() would produce the same plan from this metadata, without computing it again.
bool is_up_to_date(const ledger::Agreed& state, const RingEdit& edit, const WantedRing& wanted);

/// Edits the metadata so that partitions begin to move to the target ring. A partition that already reads from new
/// replicas finishes that earlier move first. After a force-removal, the surviving replicas of all moving partitions
/// are compared again. Fails with conflict if too many plans are running.
Result<void> begin_move(ledger::Agreed& state, const WantedRing& wanted);

}  // namespace ashlar::balance
