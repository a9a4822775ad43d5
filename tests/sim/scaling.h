// The state of a simulated cluster that scales with its load: the load itself, and the operators that add and remove
// nodes. The logic is in cluster_scaling.cc.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "autoscale/next_step.h"
#include "random.h"
#include "server/planning/capacity.h"

namespace ashlar::sim {

/// A load that rises and falls between two levels, in thousandths of what one node can serve.
struct Tide {
    std::uint64_t low = 500, high = 3'000;
    Duration period = seconds(300);
    std::optional<std::uint64_t> last;  ///< The constant load after the faults have ended.

    std::uint64_t at(Instant now) const;
};

struct Scaling {
    Tide tide;
    server::CapacityRules rules;
    std::uint32_t least = 3, most = 6;
    struct Operator {
        cli::autoscale::Autoscale next;
        bool is_busy = false;  ///< The operator waits for a plan or a commit.
    };
    std::vector<Operator> operators;  ///< One or two autoscalers, which do not know of each other.
    std::uint64_t plans = 0;          ///< The number of committed plans.
    bool grew = false;                ///< Whether the last plan added nodes.
    Instant changed_at{0};            ///< When the last plan was committed, or finished rebalancing.
    bool moves = false;               ///< Whether rebalancing is in progress.
    bool is_uneven = false;           ///< Whether the latest advice attributes the load to one node or key.
    Epoch newest;                     ///< The newest epoch seen so far, which `moves` describes.

    Scaling(SeededRandom random, std::uint32_t founders);
};

}  // namespace ashlar::sim
