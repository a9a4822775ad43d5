// Decides the next step of `ashlar cluster autoscale --statefulset`. It performs no I/O, and the caller supplies the
// time.
//
// Each step follows from the state of the cluster and of the StatefulSet, so the autoscaler may be killed at any point.
// New pods add their nodes to the cluster themselves (start_decision.h).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "autoscale/seen.h"
#include "kubernetes/release.h"

namespace ashlar::cli::kubernetes {

/// A pod with a higher number than every member's. Its node is about to join, or has left.
struct SparePod {
    bool is_scheduled = false;
    std::optional<thrift::StatusResponse> status;  ///< Absent if its node has not responded.
};

struct ScaleFacts {
    StatefulSet set;
    bool is_shrink_job_running = false;
    std::optional<autoscale::Seen> seen;  ///< Absent if no member has responded.
    std::map<int, SparePod> spare;        ///< By ordinal.
};

struct ScaleStep {
    enum class Kind { none, scale, delete_claims, decommission, cancel };
    Kind kind = Kind::none;
    std::string sentence = {};
    int replicas = 0;              ///< For `scale`: the new number of pods.
    std::vector<int> claims = {};  ///< The pods whose claims `delete_claims` deletes, or that `scale` vacates.
    Nodes nodes = {};              ///< For `decommission`.
    bool is_trouble = false;       ///< The sentence belongs in `ashlar status` too.
};

class ScaleDecision {
public:
    ScaleDecision(Release release, int least, int most) : release_(std::move(release)), least_(least), most_(most) {}

    ScaleStep next(const ScaleFacts& facts, std::int64_t now);

    /// Records that these nodes are about to be decommissioned. No other node's claim is ever deleted.
    void decommissions(const Nodes& nodes);
    /// Records the pods whose claims are to be deleted once the pods are gone. Until then, a pod may join again.
    void set_vacated(const std::vector<int>& ordinals) { vacated_ = {ordinals.begin(), ordinals.end()}; }
    /// Returns both records as a text for the next autoscaler. If the text is lost, the claims are kept.
    std::string memory() const;
    void recall(const std::string& memory);

private:
    void update_records(const ScaleFacts& facts, std::int64_t now);
    std::optional<ScaleStep> release_pods(const ScaleFacts& facts, std::int64_t now) const;
    ScaleStep delete_claims() const;
    ScaleStep while_moving(const thrift::CapacityAdvice& advice, const Nodes& nodes) const;
    std::optional<ScaleStep> grow(const ScaleFacts& facts, const thrift::CapacityAdvice& advice) const;
    ScaleStep shrink(const ScaleFacts& facts, const thrift::CapacityAdvice& advice) const;

    Release release_;
    int least_, most_;
    std::set<std::string> decommissioned_;      ///< Node IDs.
    std::set<int> vacated_;                     ///< Ordinals.
    std::map<int, std::int64_t> absent_since_;  ///< For each spare pod whose node the cluster does not see running.
};

}  // namespace ashlar::cli::kubernetes
