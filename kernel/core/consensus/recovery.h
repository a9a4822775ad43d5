// The rules by which a minority of the voters continues after an operator has force-removed all the others.
//
// All survivors decide this *recovery* together. The removed nodes may have decided later epochs, and may still be
// running, so the recovered metadata skips many epochs and table IDs, and records which nodes were removed. If the two
// sides meet again, that record decides whose metadata a node adopts. See docs/internals/protocols.md, "Recovery from a
// lost majority".
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "ledger/agreed.h"

namespace ashlar::consensus {

/// After a lost majority, this many epochs and table IDs are skipped: more than the removed nodes can have used.
inline constexpr std::uint32_t recovery_leap = 65'536;

/// The error that a node returns to clients and operators once it has been force-removed after a lost majority.
inline constexpr View lost_node_words =
    "this node was force-removed when the cluster recovered from the loss of its majority, and serves no requests. To "
    "add it again, restart it with an empty data directory";

/// The voters that are not among `dead`.
std::vector<NodeId> survivors_of(std::vector<NodeId> voters, const std::vector<NodeId>& dead);

/// Whether force-removing `dead` leaves at most half of the voters.
bool leaves_no_majority(const std::vector<NodeId>& voters, const std::vector<NodeId>& dead);

/// Records in `next`, an edited copy of `held` without the nodes in `dead`, that the survivors have recovered from the
/// loss of their majority. Returns the epoch that `next` must get.
Epoch record_recovery(const ledger::Agreed& held, std::vector<NodeId> dead, std::uint32_t leap, ledger::Agreed& next);

/// If the proposed metadata `value` recovers from a lost majority, returns its record of that recovery.
std::optional<ledger::Recovery> recovery_in(const ledger::Agreed& held, View value);

/// Whether this node's metadata (`held`) and another node's (`offered`) come from two parts of one cluster that have
/// force-removed each other. This node must then reject `offered`, whatever its epoch.
bool has_split(const ledger::Agreed& held, const ledger::Agreed& offered);

}  // namespace ashlar::consensus
