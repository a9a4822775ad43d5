// The steps by which partitions move from a former ring to the wanted one.
//
//   settled on a former ring   the next owners are sent the data; requests do not concern them
//   joint                      writes need a quorum of both; one comparison proves all owners of both equal
//   switched                   the same writes, but the next owners are read
//   settled on the wanted ring the former owners are no longer needed
//
// Each step is an epoch of its own, for any number of partitions at once. A partition is switched only after its former
// and next owners were proven equal in its joint term: whoever answered for it then held that term, so no write of an
// older term can follow, and what older ones left was compared. The former owners are let go only when all of them hold
// the switched term, and so answer no older read. What a member holds it says itself, by gossip (wire::RosterEntry).
// Pure.
#pragma once

#include <map>
#include <string>

#include "ledger/agreed.h"
#include "ring/replicators.h"

namespace ashlar::balance {

/// What a member says of itself.
struct MemberReport {
    std::string name;
    bool is_up = false;
    Epoch epoch;
    Epoch joint_proven;
    std::uint32_t refilling_milli = 0;
    std::uint64_t hints = 0;
    bool is_refused = false;  ///< not up for the others, though it runs: it has other plugins or protocols
};
using MemberReports = std::map<NodeId, MemberReport>;

struct StepResult {
    bool changed = false;
    std::string waits_for;     ///< what keeps a partition that cannot move, first of all who is down; empty: nothing
    std::uint32_t moving = 0;  ///< partitions that get other owners and had not yet
    std::uint32_t joint = 0;   ///< of them: those whose writes needed both quorums
};

/// Takes every step that is possible now; the epoch rises by one if any is. `give_up_joint`: partitions that wait for
/// their proof go back, since clients pay for both quorums meanwhile.
StepResult take_steps(ledger::Agreed& state, const ring::Replicators& replicators, const MemberReports& reports,
                      bool give_up_joint);

}  // namespace ashlar::balance
