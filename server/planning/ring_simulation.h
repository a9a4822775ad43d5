// Simulates the partitioner and the replicator for a hypothetical cluster. The functions are pure.
#pragma once

#include <string>

#include "ashlar/partitioner.h"
#include "ashlar/replicator.h"
#include "port/request.h"
#include "server/planning/ring_request.h"

namespace ashlar::server {

struct DescribedCluster {
    std::uint32_t nodes = 3;        ///< The total in all data centres.
    std::uint32_t datacentres = 1;  ///< The nodes are divided evenly among the data centres.
    std::uint32_t racks = 1;        ///< The number of racks in each data centre.
    std::uint32_t joining = 0;      ///< Nodes that are added after the cluster has data.
    std::uint32_t leaving = 0;
    port::Table table;  ///< Supplies the replication and the consistency levels.
};

enum class Lost : std::uint8_t { nothing, node, rack, datacentre };

/// The node, rack or data centre whose failure makes the most keys unavailable.
struct Loss {
    std::string name;                 ///< For example "rack r2 of dc1".
    std::uint32_t reads_refused = 0;  ///< The share of the keys, in parts per million.
    std::uint32_t writes_refused = 0;
};

struct Simulation {
    std::size_t partitions = 0;
    RingReport figures;  ///< The *_now fields describe the cluster before the joins and removals, *_then after.
    Loss loss;           ///< Refers to the cluster after the joins and removals.
};

/// Fails with invalid_request if the described cluster is impossible.
Result<Simulation> simulate(const DescribedCluster& cluster, Lost lost, const Partitioner& partitioner,
                            const Replicator& placing);

}  // namespace ashlar::server
