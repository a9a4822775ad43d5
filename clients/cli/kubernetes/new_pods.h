// Keeps the pods that the autoscaler has requested from harming the members. It performs no I/O, and the caller
// supplies the time.
//
// A pod is not ready until its node has joined. Meanwhile it uses up the disruption budget and holds up a rollout, and
// while it has no machine it competes for that of any member that restarts. Such a pod is therefore withdrawn as soon
// as a member's pod is being replaced, or when it has waited for too long, and is requested again after a pause.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kubernetes/scale_facts.h"

namespace ashlar::cli::kubernetes {

/// Describes why a member's pod is being replaced, or returns an empty string if none is.
std::string disturbance_of(const Release& release, const ScaleFacts& facts);

/// Whether Kubernetes has tried to create or to schedule the pod, and has failed.
bool is_rejected(const Pod& pod, const StatefulSet& set);

class NewPods {
public:
    struct Withdrawal {
        int replicas = 0;  ///< The new number of pods.
        std::string why;
        std::vector<int> claims;  ///< The withdrawn pods whose claims cannot hold any data.
    };

    /// `machine_time_s` is how long a cluster autoscaler may take to supply a machine for a pod.
    NewPods(Release release, std::int64_t machine_time_s);

    /// Records that the pod had no claim when it was requested. Until its node joins, its new claim is then empty.
    void had_no_claim(int ordinal) { fresh_claims_.insert(ordinal); }
    /// Follows the pods' progress. Call it at every poll that has a current view of the cluster, before the functions
    /// below. `is_wanted` says whether the cluster may still need more nodes.
    void observe(const ScaleFacts& facts, bool is_wanted, std::int64_t now);

    /// Returns the pods that must be withdrawn now, if any, and begins the pause.
    std::optional<Withdrawal> withdraw(const ScaleFacts& facts, std::int64_t now);
    /// Returns the largest number of pods that may be requested now.
    int limit(const ScaleFacts& facts, std::int64_t now) const;
    /// Why the latest attempt to grow has failed, as long as that keeps the cluster from growing. Otherwise it is
    /// empty.
    std::string obstacle() const { return setback_ && is_wanted_ ? setback_->why : ""; }
    /// Describes what a pod that has not joined is waiting for.
    std::string describe(int ordinal, const SparePod& spare) const;

private:
    struct Wait {
        bool has_machine = false;
        std::int64_t since = 0;
        bool is_rejected = false;
    };
    struct Setback {
        int ordinal = 0;  ///< The first pod that has failed.
        bool had_machine = false;
        std::string why;
        std::int64_t retry_at = 0;
    };
    bool is_overdue(int ordinal, std::int64_t now) const;

    Release release_;
    std::int64_t machine_time_s_, pause_s_;
    std::map<int, Wait> waits_;  ///< For each pod that may be withdrawn.
    std::set<int> fresh_claims_;
    std::optional<Setback> setback_;
    bool is_wanted_ = false;
    std::optional<std::int64_t> observed_at_;
};

}  // namespace ashlar::cli::kubernetes
