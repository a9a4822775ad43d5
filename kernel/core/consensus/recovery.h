// The rules by which a minority of the voters continues after an operator has force-removed all the others.
//
// All survivors decide the recovery together. The removed nodes may have decided later epochs, and may still be
// running, so the recovered state skips epochs and table IDs, and records who was removed. That record decides which
// state a node takes when the two histories meet. docs/internals/protocols.md, "Recovery from a lost majority", has the
// argument.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "ledger/agreed.h"

namespace ashlar::consensus {

/// How many epochs and table IDs a recovery skips: more than the removed nodes can have used in the meantime.
inline constexpr std::uint32_t recovery_leap = 65'536;

/// The error with which a node that a recovery has removed answers clients and operators.
inline constexpr View lost_node_words =
    "this node was force-removed when the cluster recovered from the loss of its majority, and serves no requests. To "
    "add it again, restart it with an empty data directory";

/// The voters that are not among `dead`.
std::vector<NodeId> survivors_of(std::vector<NodeId> voters, const std::vector<NodeId>& dead);

/// Whether force-removing `dead` leaves at most half of the voters.
bool leaves_no_majority(const std::vector<NodeId>& voters, const std::vector<NodeId>& dead);

/// Turns `next`, in which an edit has force-removed `dead`, into the state that recovers from `held`, and returns the
/// epoch to give it.
Epoch record_recovery(const ledger::Agreed& held, std::vector<NodeId> dead, std::uint32_t leap, ledger::Agreed& next);

/// The recovery that `value`, a proposal for the state after `held`, would carry out. Cheap if there is none.
std::optional<ledger::Recovery> recovery_in(const ledger::Agreed& held, View value);

/// Whether the two states belong to parts of one cluster that have removed each other, so that a node that holds the
/// first must not take the second, whatever its epoch.
bool has_split(const ledger::Agreed& held, const ledger::Agreed& offered);

}  // namespace ashlar::consensus
