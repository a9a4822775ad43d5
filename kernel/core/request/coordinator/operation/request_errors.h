// The errors that several components of the coordinator report.
#pragma once

#include "ashlar/result.h"
#include "request/coordinator/operation/operation.h"

namespace ashlar::request {

/// Ends the error message of every write that may have been applied. Nodes before protocol 18 look for these words.
inline constexpr View may_still_land = "; the write may still land";
inline constexpr View was_away_words = "this node was paused, so the request may have timed out; try again";

Error table_dropped();
/// Returns the error for a request that could not be sent to a replica.
Error not_asked();
/// Returns the error of the last replica that failed, or else an error "too few replicas of the key " plus `what`.
Error too_few(const Operation& op, View what);
/// Describes what the operation was waiting for at its deadline.
Error too_late(const Operation& op);

}  // namespace ashlar::request
