// Converts a load into the number of nodes that it needs, which is the largest number that any resource calls for. The
// code is pure.
#pragma once

#include <array>
#include <cstdint>
#include <string>

#include "server/planning/capacity.h"
#include "server/planning/capacity_history.h"

namespace ashlar::server {

class CapacityNeed {
public:
    /// The history counts nodes or machines, and `nodes` is the number of nodes that these run.
    CapacityNeed(const CapacityHistory& history, const CapacityRules& rules, std::uint32_t nodes);

    /// Returns the number of nodes that keeps `load` within the targets.
    std::uint32_t at_target(const CapacitySample& load) const { return needed(load, 1000, 1000); }
    /// Returns the number of nodes to grow to. The load is probably still rising, so it adds up to a tenth, but
    /// never more.
    std::uint32_t after_growth(const CapacitySample& load) const;
    /// Returns the number of nodes that is known to suffice. It leaves a margin, so that the next rise in load does not
    /// bring removed nodes back.
    std::uint32_t after_removal(const CapacitySample& load) const;

    NodeResource scarcest(const CapacitySample& load) const;
    /// Describes the use of the scarcest resource, as in "71% busy".
    std::string cause(const CapacitySample& load) const { return describe(load, scarcest(load)); }
    /// Describes the use of all resources that matter.
    std::string use(const CapacitySample& load) const;

private:
    /// Returns the nodes that each resource calls for, in millionths, indexed by NodeResource.
    std::array<std::uint64_t, resource_count> demands(const CapacitySample& load) const;
    /// The targets for traffic and for stored data are scaled by the two fractions.
    std::uint32_t needed(const CapacitySample& load, std::uint64_t traffic_milli, std::uint64_t data_milli) const;
    /// Returns the space that the data needs, in thousandths of a disk.
    std::uint64_t space_milli(const CapacitySample& load) const;
    /// Returns the sum of the disks' utilisations, as measured or as a share of their known limit.
    std::uint64_t disk_load_milli(const CapacitySample& load) const;
    std::string describe(const CapacitySample& load, NodeResource resource) const;

    const CapacityHistory& history_;
    const CapacityRules& rules_;
    std::uint64_t have_;
    std::uint64_t nodes_;
};

}  // namespace ashlar::server
