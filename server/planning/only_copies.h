// Computes which keys are lost if nodes are force-removed. The functions are pure.
#pragma once

#include <string>
#include <vector>

#include "ledger/agreed.h"
#include "ring/replicators.h"
#include "server/planning/data_spread.h"

namespace ashlar::server {

enum class AtStake : std::uint8_t {
    keys,         ///< Keys that lose all their replicas.
    last_writes,  ///< Keys of serial tables that lose a majority of their replicas, and so perhaps their last write.
};

struct LostKeys {
    std::string table;
    std::uint32_t ppm = 0;  ///< The lost share of the table's keys, in parts per million.
};

/// Returns the loss of each table that loses any keys. `dead` lists the nodes that are being force-removed; nodes that
/// were force-removed earlier count as well. `incomplete` lists nodes that do not yet have all the data that they own.
/// AtStake::last_writes requires `is_serial`.
std::vector<LostKeys> lost_with(const ledger::Agreed& state, const ring::Replicators& replicators,
                                const DataSpread& spread, const std::vector<NodeId>& dead,
                                const std::vector<NodeId>& incomplete, AtStake what = AtStake::keys,
                                const ledger::SerialTest& is_serial = {});

}  // namespace ashlar::server
