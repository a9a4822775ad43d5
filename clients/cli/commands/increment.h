// Implements `update --increment` on a serial table, where it is an atomic increment.
#pragma once

#include "connection/session.h"

namespace ashlar::cli {

/// Prints the new value. Returns Exit::conflict if the result would be out of bounds.
Exit run_increment(const thrift::IncrementRequest& request, Session& session);

}  // namespace ashlar::cli
