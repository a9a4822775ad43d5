// Makes the next ring from what an operator asks for, and puts it into the agreed state.
//
// The partitioner chooses the owners. From then on partitions move to them one after the other (move_steps.h). A
// further plan may follow before the last has ended: partitions that have not moved yet go straight to the newest ring.
// Pure.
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

/// What shall be different. An empty one changes nothing, but may deal partitions anew by `loads`.
struct RingEdit {
    std::vector<Member> join;    ///< new members
    std::vector<NodeId> leave;   ///< they stay members until their data has moved
    std::vector<NodeId> dead;    ///< the same, but nobody waits for them: what they alone had is lost
    std::vector<Member> change;  ///< members with another capacity, rack or data centre
    std::vector<std::pair<NodeId, Member>> replace;  ///< the new member takes over the place of an old one
    std::vector<std::pair<TableId, Replication>> replication;
    std::string replicator;        ///< the plugin that shall place keys; empty: the present one
    std::vector<Token> cuts;       ///< the wanted ring is cut here first (cut_ring.h)
    std::vector<ClaimLoad> loads;  ///< one for each claim of the wanted ring; empty: spread by capacity alone
    /// What the partitioner takes for the capacities of these members. The members keep theirs.
    std::vector<std::pair<NodeId, std::uint32_t>> weights;
    std::vector<std::string> machines{};  ///< what those of new and changed members are called
};

struct WantedRing {
    Ring ring;
    std::vector<std::pair<TableId, Replication>> replication;  ///< of tables that get another one
    std::vector<NodeId> dead;
    std::uint64_t plan = 0;  ///< names it: the same edit of the same ring has the same number; never 0
    /// What places keys on it, as ledger::Agreed::replicator.
    std::string replicator{};
    /// The same for rings that name none.
    std::string usual_replicator{};
    std::vector<std::string> machines{};  ///< as RingEdit::machines
};

/// A ring with the tables in it, and what places their keys.
struct PlacedTables {
    const Ring& ring;
    const std::vector<port::Table>& tables;
    const Replicator& replicator;
    /// The preference lists of the ring that are known so far.
    mutable std::vector<std::shared_ptr<const ring::PreferenceLists>> known{};

    /// Returns the lists for a replication, and computes them if they are not known yet.
    std::shared_ptr<const ring::PreferenceLists> lists(const Replication& replication) const;
};

/// Returns the lists of all tables in the wanted ring of the state that this node serves. Loop only.
std::vector<std::shared_ptr<const ring::PreferenceLists>> served_lists(const ledger::Agreed& state,
                                                                       const ring::Replicators& replicators);

/// Fails with invalid_request if nodes of one of these machines would stand in different racks: then either a rack is
/// wrong, or two machines have one name.
Result<void> check_machine_places(std::span<const Member> members, const std::vector<std::string>& machines);

/// Of the table with most replicas of a key.
Replication widest_replication(const std::vector<port::Table>& tables);
/// So many neighbours on the ring should differ.
std::uint32_t neighbours_of(const std::vector<port::Table>& tables);

/// Fails with invalid_request for an edit that does not fit the state, in words.
Result<WantedRing> plan_ring(const ledger::Agreed& state, const RingEdit& edit, const Partitioner& partitioner,
                             const ring::Replicators& replicators);

/// Returns the value for WantedRing::plan.
std::uint64_t plan_number(const ledger::Agreed& state, const WantedRing& wanted);
/// Returns whether plan_ring() would produce the same plan from this state, without computing it again.
bool is_up_to_date(const ledger::Agreed& state, const RingEdit& edit, const WantedRing& wanted);

/// Partitions that are changing owners at this moment end that first, and follow then. With nodes given up for dead,
/// what is left is compared anew before. `may_overtake`: every member reads such a state (protocol 5). Otherwise it
/// fails with conflict until none is switched. Fails with conflict if too many plans run.
Result<void> begin_move(ledger::Agreed& state, const WantedRing& wanted, bool may_overtake);

/// What the running move goes back to: the ring from before the first plan that runs, with its replicator, and without
/// nodes given up since.
/// Replicas of tables that were altered meanwhile stay; if nothing but one table moves, it gets back those it had.
/// Fails with conflict, in words, if there is nothing to take back.
Result<WantedRing> plan_back(const ledger::Agreed& state, const Partitioner& partitioner,
                             const ring::Replicators& replicators);

}  // namespace ashlar::balance
