// update --increment on a serial table: the atomic increment.
#pragma once

#include "connection/session.h"

namespace ashlar::cli {

/// Prints the new value. Exits with Exit::conflict at a bound.
Exit run_increment(const thrift::IncrementRequest& request, Session& session);

}  // namespace ashlar::cli
