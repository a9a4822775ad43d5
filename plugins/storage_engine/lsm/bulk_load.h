// A bulk load, which writes one SSTable and has maintenance install it (maintenance_load.cc).
#pragma once

#include <memory>

#include "maintenance.h"

namespace ashlar::lsm {

std::unique_ptr<BulkLoad> make_load(State& state, Maintenance& maintenance, TableId table, TokenRange tokens);

}  // namespace ashlar::lsm
