// Decides the next step of `ashlar cluster autoscale --statefulset`. It performs no I/O, and the caller supplies the
// time.
//
// Each step follows from the state of the cluster and of the StatefulSet, so the autoscaler may be killed at any point.
// New pods add their nodes to the cluster themselves (start_decision.h), and are withdrawn if they cannot (new_pods.h).
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "kubernetes/new_pods.h"

namespace ashlar::cli::kubernetes {

struct ScaleStep {
    enum class Kind { none, scale, delete_pods, delete_claims, decommission, cancel };
    Kind kind = Kind::none;
    std::string sentence = {};
    int replicas = 0;              ///< For `scale`: the new number of pods.
    std::vector<int> claims = {};  ///< The pods whose claims `delete_claims` deletes, or that `scale` vacates.
    Nodes nodes = {};              ///< For `decommission`.
    std::string problem = {};      ///< What `ashlar status` should show, if anything.
};

class ScaleDecision {
public:
    ScaleDecision(Release release, int least, int most, std::int64_t machine_time_s = 300)
        : release_(std::move(release)), least_(least), most_(most), new_pods_(release_, machine_time_s) {}

    ScaleStep next(const ScaleFacts& facts, std::int64_t now);

    /// Records that these nodes are about to be decommissioned. No other former member's claim is ever deleted.
    void decommissions(const Nodes& nodes);
    /// Records that the pod had no claim when it was requested, so that its claim is deleted if it is withdrawn.
    void had_no_claim(int ordinal) { new_pods_.had_no_claim(ordinal); }
    /// Records the pods whose claims are to be deleted once the pods are gone. Until then, a pod may join again.
    void set_vacated(const std::vector<int>& ordinals) { vacated_ = {ordinals.begin(), ordinals.end()}; }
    /// Returns the decommissioned nodes and the vacated pods as a text for the next autoscaler. If the text is lost,
    /// the claims are kept.
    std::string memory() const;
    void recall(const std::string& memory);

private:
    ScaleStep decide(const ScaleFacts& facts, std::int64_t now);
    void update_records(const ScaleFacts& facts, std::int64_t now);
    std::optional<ScaleStep> withdraw_pods(const ScaleFacts& facts, std::int64_t now);
    std::optional<ScaleStep> release_pods(const ScaleFacts& facts) const;
    ScaleStep await_new_pods(const ScaleFacts& facts) const;
    ScaleStep delete_claims() const;
    ScaleStep while_moving(const thrift::CapacityAdvice& advice, const autoscale::Seen& seen) const;
    std::optional<ScaleStep> grow(const ScaleFacts& facts, const thrift::CapacityAdvice& advice,
                                  std::int64_t now) const;
    ScaleStep shrink(const ScaleFacts& facts, const thrift::CapacityAdvice& advice) const;

    Release release_;
    int least_, most_;
    std::set<std::string> decommissioned_;  ///< Node IDs.
    std::set<int> vacated_;                 ///< Ordinals.
    NewPods new_pods_;
};

}  // namespace ashlar::cli::kubernetes
