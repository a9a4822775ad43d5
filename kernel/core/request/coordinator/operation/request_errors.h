// The errors that several components of the coordinator report.
#pragma once

#include "ashlar/result.h"
#include "request/coordinator/operation/operation.h"

namespace ashlar::request {

Error table_dropped();
/// Returns the error for a request that could not be sent to a replica.
Error not_asked();
/// Returns the error of the last replica that failed, or else an error "too few replicas of the key " plus `what`.
Error too_few(const Operation& op, View what);
/// Describes what the operation was waiting for at its deadline.
Error too_late(const Operation& op);

}  // namespace ashlar::request
