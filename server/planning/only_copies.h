// What is lost with nodes that never come back: keys of which they have the only copies. Pure.
#pragma once

#include <string>
#include <vector>

#include "ledger/agreed.h"
#include "ring/replicators.h"
#include "server/planning/data_spread.h"

namespace ashlar::balance {

enum class AtStake : std::uint8_t {
    keys,         ///< all their owners go
    last_writes,  ///< of a serial table: a majority goes, which may be the one that has stored them
};

struct LostKeys {
    std::string table;
    std::uint32_t ppm = 0;  ///< parts of a million of its keys
};

/// Of tables that lose any. `dead`: nodes that an operator gives up now; those given up before count, too.
/// `incomplete`: nodes that still lack data they own.
std::vector<LostKeys> lost_with(const ledger::Agreed& state, const ring::Replicators& replicators,
                                const DataSpread& spread, const std::vector<NodeId>& dead,
                                const std::vector<NodeId>& incomplete, AtStake what = AtStake::keys);

}  // namespace ashlar::balance
