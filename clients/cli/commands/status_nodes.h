// The table of nodes that `ashlar status` prints.
#pragma once

#include "ashlar_admin_types.h"
#include "output/output.h"

namespace ashlar::cli {

/// Lists every node of a small cluster. Of a large one it lists only the nodes in trouble, unless `all` is set.
void print_nodes(const thrift::StatusResponse& status, bool all, Output& out);

}  // namespace ashlar::cli
