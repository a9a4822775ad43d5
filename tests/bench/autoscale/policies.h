// The scaling policies that the replay compares with a static cluster.
#pragma once

#include <memory>

#include "model_cluster.h"

namespace ashlar::bench {

/// The real capacity history, advice and autoscaler with their default rules.
std::unique_ptr<Policy> ashlar_policy(const Model& model);

/// The same advice, with the decisions that the Helm chart's autoscaler makes.
std::unique_ptr<Policy> chart_policy(const Model& model);

}  // namespace ashlar::bench
