#include "kubernetes/new_pods.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace ashlar::cli::kubernetes {
namespace {

/// How long a pod may at least take to get a machine after a rejection, to get a volume, and to start and join.
constexpr std::int64_t least_rejected_s = 4, least_unscheduled_s = 30, least_unjoined_s = 5 * 60;
constexpr std::int64_t least_pause_s = 60;
/// If the cluster has not been observed for this long, a node may have joined and been force-removed unnoticed.
constexpr std::int64_t unobserved_s = 60;

/// Whether the pod can be deleted without stopping a node that has been a member or that holds hints.
bool is_dispensable(const std::string& name, const SparePod& spare, const Nodes& nodes) {
    if (spare.status) return is_forming(*spare.status);
    return !spare.pod.has_machine() || std::ranges::none_of(nodes, [&](const auto& node) {
        return node.name == name && (node.hints_kept != 0 || autoscale::is_former_member(node));
    });
}

}  // namespace

std::string disturbance_of(const Release& release, const ScaleFacts& facts) {
    const StatefulSet& set = facts.set;
    for (const auto& [ordinal, pod] : facts.members)
        if (pod.has_machine() && set.rolls_from && ordinal >= *set.rolls_from && pod.revision != set.revision)
            return "a rollout is in progress";
    for (const auto& [ordinal, pod] : facts.members) {
        if (pod.phase == Pod::Phase::terminating) return "the member " + release.pod(ordinal) + " is restarting";
        if (!pod.has_machine()) return "the member " + release.pod(ordinal) + " is waiting for a machine";
    }
    return {};
}

bool is_rejected(const Pod& pod, const StatefulSet& set) {
    return pod.phase == Pod::Phase::missing ? set.is_observed : !pod.has_machine() && !pod.why.empty();
}

NewPods::NewPods(Release release, std::int64_t machine_time_s)
    : release_(std::move(release)),
      machine_time_s_(machine_time_s),
      pause_s_(std::max(machine_time_s, least_pause_s)) {}

void NewPods::observe(const ScaleFacts& facts, bool is_wanted, std::int64_t now) {
    const Nodes& nodes = facts.seen->nodes;
    // No node can join while a member is down, and the budget then allows no eviction anyway.
    const bool can_join = down_members(nodes).empty();
    std::map<int, Wait> waits;
    for (const auto& [ordinal, spare] : facts.spare) {
        if (!is_dispensable(release_.pod(ordinal), spare, nodes)) continue;
        const auto before = waits_.find(ordinal);
        const bool has_machine = spare.pod.has_machine();
        const bool goes_on =
            before != waits_.end() && before->second.has_machine == has_machine && (can_join || !spare.status);
        waits[ordinal] = {has_machine, goes_on ? before->second.since : now, is_rejected(spare.pod, facts.set)};
    }
    waits_ = std::move(waits);

    if (observed_at_ && now - *observed_at_ >= unobserved_s) fresh_claims_.clear();
    std::erase_if(fresh_claims_, [this](int ordinal) { return !waits_.contains(ordinal); });
    observed_at_ = now;

    is_wanted_ = is_wanted;
    if (!setback_) return;
    // The pause begins anew after each restart, so that the machines can be drained one after another.
    const bool is_disturbed = !disturbance_of(release_, facts).empty();
    if (is_disturbed || facts.seen->moves) setback_->retry_at = now + pause_s_;
    const auto retried = waits_.find(setback_->ordinal);
    const bool has_found_room =
        !setback_->had_machine && !is_disturbed && retried != waits_.end() && retried->second.has_machine;
    const bool has_joined = pods_needed(release_, nodes) > setback_->ordinal;
    if (has_found_room || has_joined || (!is_wanted && now >= setback_->retry_at)) setback_.reset();
}

bool NewPods::is_overdue(int ordinal, std::int64_t now) const {
    const Wait& wait = waits_.at(ordinal);
    const std::int64_t least_s = wait.has_machine   ? least_unjoined_s
                                 : wait.is_rejected ? least_rejected_s
                                                    : least_unscheduled_s;
    return now - wait.since >= std::max(machine_time_s_, least_s);
}

std::string NewPods::describe(int ordinal, const SparePod& spare) const {
    const std::string name = release_.pod(ordinal), why = spare.pod.why.empty() ? "" : " (" + spare.pod.why + ")";
    if (spare.pod.phase == Pod::Phase::missing)
        return "Kubernetes has not created " + name +
               " (check the namespace's quota, and see `kubectl describe statefulset " + release_.name + "`)";
    if (spare.pod.phase == Pod::Phase::unscheduled)
        return "Kubernetes has not scheduled " + name + (why.empty() ? " (it may be waiting for its volume)" : why);
    return spare.status ? name + " has not joined (see its log)" : name + " has not started" + why;
}

std::optional<NewPods::Withdrawal> NewPods::withdraw(const ScaleFacts& facts, std::int64_t now) {
    const std::string disturbance = disturbance_of(release_, facts);
    const int count = facts.set.replicas;
    Withdrawal out{count, disturbance, {}};
    for (int ordinal = count - 1; waits_.contains(ordinal); --ordinal)
        if (!disturbance.empty() || is_overdue(ordinal, now)) out.replicas = ordinal;
    if (out.replicas == count) return std::nullopt;

    bool frees_machine = false;
    for (int ordinal = count - 1; ordinal >= out.replicas; --ordinal) {
        const SparePod& spare = facts.spare.at(ordinal);
        const bool has_machine = spare.pod.has_machine();
        if (fresh_claims_.contains(ordinal)) out.claims.push_back(ordinal);
        // If a later pod has won a machine, this one can have it without a pause.
        const bool has_room = frees_machine && !has_machine && disturbance.empty();
        if (!has_machine || is_overdue(ordinal, now))
            setback_ = {ordinal, has_machine, describe(ordinal, spare), has_room ? now : now + pause_s_};
        frees_machine = frees_machine || has_machine;
    }
    if (disturbance.empty()) out.why = describe(out.replicas, facts.spare.at(out.replicas));
    return out;
}

int NewPods::limit(const ScaleFacts& facts, std::int64_t now) const {
    if (!setback_) return std::numeric_limits<int>::max();
    // The pod that has failed is tried without its successors, which could take the machine that it needs.
    return now < setback_->retry_at ? facts.set.replicas : setback_->ordinal + 1;
}

}  // namespace ashlar::cli::kubernetes
