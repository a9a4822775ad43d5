// Presents the model to the real code as gossip entries and node standings, and computes the real capacity advice.
#pragma once

#include "autoscale/seen.h"
#include "model_cluster.h"
#include "server/planning/capacity.h"
#include "server/planning/capacity_history.h"

namespace ashlar::bench {

class ModelView {
public:
    explicit ModelView(const Model& model) { rules_.least = static_cast<std::uint32_t>(model.min_nodes); }

    /// Adds what the nodes report now to the history.
    void measure(const ModelCluster& cluster);
    /// Returns what an autoscaler would see.
    cli::autoscale::Seen see(const ModelCluster& cluster) const;

private:
    server::CapacityRules rules_;
    server::CapacityHistory history_;
    wire::RosterEntry serving_, joining_;
};

}  // namespace ashlar::bench
