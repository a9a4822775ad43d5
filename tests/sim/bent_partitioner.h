// Wraps the node's partitioner so that a test can inject a bug. Without a bug, every call is passed on unchanged.
#pragma once

#include "ashlar/partitioner.h"
#include "swarm.h"

namespace ashlar::sim {

class BentPartitioner final : public Partitioner {
public:
    BentPartitioner(const Partitioner& partitioner, Sabotage sabotage)
        : partitioner_(partitioner), sabotage_(sabotage) {}

    Token token(View key) const noexcept override { return partitioner_.token(key); }
    Result<Ring> plan(const PlanRequest& request) const noexcept override {
        PlanRequest asked = request;
        if (sabotage_ == Sabotage::deal_anew) asked.current = nullptr;
        return partitioner_.plan(asked);
    }

private:
    const Partitioner& partitioner_;
    Sabotage sabotage_;
};

}  // namespace ashlar::sim
