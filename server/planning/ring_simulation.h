// What the partitioner and the replicator would make of a cluster that is only described. Pure.
#pragma once

#include <string>

#include "ashlar/partitioner.h"
#include "ashlar/replicator.h"
#include "port/request.h"
#include "port/ring_request.h"

namespace ashlar::balance {

struct DescribedCluster {
    std::uint32_t nodes = 3;        ///< in all data centres
    std::uint32_t datacentres = 1;  ///< they share the nodes evenly
    std::uint32_t racks = 1;        ///< in each data centre
    std::uint32_t joining = 0;      ///< new nodes, once it has data
    std::uint32_t leaving = 0;
    port::Table table;  ///< its replication and levels
};

enum class Lost : std::uint8_t { nothing, node, rack, datacentre };

/// The one whose loss hurts most.
struct Loss {
    std::string name;                 ///< "rack r2 of dc1"
    std::uint32_t reads_refused = 0;  ///< keys, parts of a million
    std::uint32_t writes_refused = 0;
};

struct Simulation {
    std::size_t partitions = 0;
    port::RingReport figures;  ///< "now" is the cluster as described, "then" with those that join and leave
    Loss loss;                 ///< of the cluster "then"
};

/// Fails with invalid_request for a cluster that cannot be.
Result<Simulation> simulate(const DescribedCluster& cluster, Lost lost, const Partitioner& partitioner,
                            const Replicator& placing);

}  // namespace ashlar::balance
