// The steps by which partitions move from a former ring to the wanted one.
//
//   settled on a former ring   the next owners are sent the data; requests do not concern them
//   joint                      writes need a quorum of both; one comparison proves all owners of both equal
//   switched                   the same writes, but the next owners are read
//   settled on the wanted ring the former owners are no longer needed
//
// Each step takes one epoch, and can advance any number of partitions. A partition's *term* is the epoch of its last
// step. The partition is switched only after its former and next owners were verified in sync in the joint term. Every
// owner that took part had that term and so rejects older writes, and the comparison covered all earlier ones. The
// former owners are released only when all of them have the switched term, and so serve no older read. Each member
// gossips its own progress (wire::RosterEntry). These functions are pure.
#pragma once

#include <map>
#include <string>

#include "ledger/agreed.h"
#include "ring/replicators.h"

namespace ashlar::balance {

/// The progress that a member reports by gossip.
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
    std::string waits_for;     ///< Why a partition cannot advance, preferably naming a node that is down, or empty.
    std::uint32_t moving = 0;  ///< The partitions that had yet to reach their new owners before this step.
    std::uint32_t joint = 0;   ///< The moving partitions whose writes needed both quorums.
};

/// Advances every partition that can take a step now. The caller stores the result as the next epoch if anything has
/// changed. With `give_up_joint`, joint partitions that are still unverified go back to the settled stage, because
/// their writes need two quorums in the meantime.
StepResult take_steps(ledger::Agreed& state, const ring::Replicators& replicators, const MemberReports& reports,
                      bool give_up_joint);

}  // namespace ashlar::balance
