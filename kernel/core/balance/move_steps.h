// The stages through which a partition moves from its old replicas to its new ones during a rebalancing.
//
//   stable on an old ring       The new replicas are sent the data, but serve no requests yet.
//   joint                       Writes need a quorum of both sets of replicas, which anti-entropy compares.
//   switched                    Writes still need both quorums, but reads go to the new replicas.
//   stable on the target ring   The old replicas are no longer needed.
//
// Each step takes one epoch, and can advance any number of partitions. A partition's *term* is the epoch of its last
// step. Reads switch only after the old and new replicas were verified in sync in the joint stage. No write can escape
// that comparison, because a replica that knows of the joint stage rejects writes sent in earlier stages. The old
// replicas are released only when all of them know of the switch, and so serve no more reads. Each member gossips its
// own progress (wire::RosterEntry). These functions are pure.
#pragma once

#include <map>
#include <string>

#include "ledger/agreed.h"
#include "ring/replicators.h"

namespace ashlar::balance {

/// A member's progress in a rebalancing, as it reports by gossip.
struct MemberReport {
    std::string name;
    bool is_up = false;
    Epoch epoch;
    Epoch joint_proven;
    std::uint32_t refilling_milli = 0;
    std::uint64_t hints = 0;
    /// The node is running, but counts as down because its plugins or protocols are incompatible.
    bool is_refused = false;
};
using MemberReports = std::map<NodeId, MemberReport>;

struct StepResult {
    bool changed = false;
    std::string waits_for;       ///< Why a partition cannot advance, preferably naming a node that is down, or empty.
    std::uint32_t moving = 0;    ///< The partitions that had yet to reach their new replicas before this step.
    std::uint32_t joint = 0;     ///< The moving partitions whose writes needed a quorum of both old and new replicas.
    bool has_timed_out = false;  ///< A partition has left the joint stage only because of `give_up_joint`.
};

/// Advances every moving partition that can take a step now. The caller stores the result as the next epoch if anything
/// has changed. With `give_up_joint`, partitions in the joint stage whose replicas are not yet verified in sync return
/// to their old replicas, so that their writes stop needing two quorums.
StepResult advance_moves(ledger::Agreed& state, const ring::Replicators& replicators, const MemberReports& reports,
                         bool give_up_joint);

}  // namespace ashlar::balance
