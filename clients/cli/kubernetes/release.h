// The names of a release's objects, and questions about the status that its nodes report. Performs no I/O.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ashlar_admin_types.h"

namespace ashlar::cli::kubernetes {

/// A StatefulSet of the Helm chart. Its headless service has the same name, and each node has the name of its pod.
struct Release {
    std::string name, space;

    std::string pod(int ordinal) const { return name + "-" + std::to_string(ordinal); }
    std::string domain() const { return name + "." + space + ".svc"; }
    std::string host(const std::string& pod) const { return pod + "." + domain(); }
    /// Returns the number of the pod with this name, or -1 if it is not a pod of this release.
    int ordinal(const std::string& pod) const;
};

/// The parts of a StatefulSet that the commands use.
struct StatefulSet {
    std::string version;  ///< The resourceVersion.
    int replicas = 0;     ///< The desired number of pods.
    int existing = 0;     ///< The pods that exist, including terminating ones.
    int ready = 0;
    bool is_observed = false;  ///< `existing` and `ready` were counted after the latest change of the specification.
    bool is_deleted = false;
    /// The revision that a rollout gives to the pods, and whether some pod has another one or is terminating.
    std::string revision = {};
    bool is_changing = false;
    /// Kubernetes replaces outdated pods from this number on. Absent if it leaves that to the operator.
    std::optional<int> rolls_from = {};
};

/// The parts of a pod that the autoscaler uses.
struct Pod {
    enum class Phase { missing, unscheduled, scheduled, terminating };
    Phase phase = Phase::scheduled;
    std::string revision = {};
    std::string why = {};  ///< What Kubernetes says about a pod that it cannot schedule or start, if anything.

    bool has_machine() const { return phase == Phase::scheduled || phase == Phase::terminating; }
};

using Nodes = std::vector<thrift::NodeStanding>;

/// Whether the text can name a namespace, a StatefulSet, a pod or a machine, and so is safe in a URL.
bool is_object_name(const std::string& text);

inline bool is_down(const thrift::NodeStanding& node) {
    return node.state == "down";
}
inline bool is_forming(const thrift::StatusResponse& status) {
    return status.epoch == 0;
}
/// Whether the responding node has left the cluster or was replaced.
bool has_left(const thrift::StatusResponse& status);
/// Whether the responding node reports that it stores no hints.
bool has_delivered_hints(const thrift::StatusResponse& status);
/// Whether the responding node is a member of the ring.
bool is_own_member(const thrift::StatusResponse& status);

template <class Condition>
std::vector<std::string> names_where(const Nodes& nodes, Condition condition) {
    std::vector<std::string> out;
    for (const thrift::NodeStanding& node : nodes)
        if (condition(node)) out.push_back(node.name);
    return out;
}
std::vector<std::string> member_names(const Nodes& nodes);
std::vector<std::string> down_members(const Nodes& nodes);
/// Returns the members whose pods do not exist if the StatefulSet has `replicas` pods.
std::vector<std::string> members_beyond(const Release& release, const Nodes& nodes, int replicas);
/// Returns the smallest number of pods that includes every member's pod.
int pods_needed(const Release& release, const Nodes& nodes);

}  // namespace ashlar::cli::kubernetes
