#include "kubernetes/start_decision.h"

#include <algorithm>

#include "autoscale/seen.h"
#include "kit/joined.h"

namespace ashlar::cli::kubernetes {
namespace {

using StartKind = StartStep::Kind;

StartStep only_say(std::string sentence) {
    return {StartKind::none, std::move(sentence)};
}

/// If the node left during this pod's lifetime, the pod is about to be deleted and must not rejoin. A pod that was
/// created afterwards is meant to rejoin, which it can only do with an empty data directory.
StartStep handle_removal(const PodSettings& settings, const StartFacts& facts) {
    const std::string left = "this node has left the cluster";
    if (!has_delivered_hints(facts.status)) return only_say(left + ", and is delivering its hints");
    if (facts.is_admitted && autoscale::is_attended(facts.status))
        return only_say(left + ", but a backup or another program is still connected to its admin port");
    if (facts.is_admitted) return {StartKind::restart, left + ", so the pod must no longer be ready"};
    if (!settings.joins) return only_say(left + ". To add it again, delete the pod with its claim");
    if (facts.was_admitted) return only_say(left + ". Lower replicas, or delete the pod so that it joins again");
    return {StartKind::restart_empty, "this volume belongs to a node that has left the cluster"};
}

/// Whether the node's view of the membership is probably current. A node that was removed while it was down may not
/// know that yet.
bool is_up_to_date(const thrift::StatusResponse& status) {
    if (member_names(status.nodes).size() == 1 || status.uptime_s >= 20) return true;
    const auto is_witness = [&](const auto& node) {
        return node.node != status.node && !is_down(node) && node.epoch > 0;
    };
    return std::ranges::any_of(status.nodes, is_witness) &&
           std::ranges::none_of(status.nodes, [&](const auto& node) { return node.epoch > status.epoch; });
}

/// A new node cannot join unless it has the cluster's replicator and the rack of the member that it replaces. The ring
/// keeps both until a plan changes them, even if the chart's value `zones` has changed.
std::optional<StartStep> adopt_placement(const PodSettings& settings, const StartFacts& facts) {
    const std::string& used = facts.cluster_replicator;
    if (!used.empty() && used != settings.replicator)
        return StartStep{StartKind::restart_with_replicator, "the cluster uses the replicator " + used, {used}};
    const thrift::StatusResponse& view = *facts.view;
    const auto former =
        std::ranges::find_if(view.nodes, [&](const auto& node) { return node.member && node.name == settings.pod; });
    if (former == view.nodes.end()) return std::nullopt;
    const auto placed = std::ranges::find(view.members, former->node, &thrift::RingMember::node);
    const std::string& rack = placed == view.members.end() ? former->rack : placed->rack;
    // The node keeps its zone as its rack, unless the old rack appears to date from before zones were enabled.
    const bool predates_zones =
        rack == "rack1" || std::ranges::all_of(view.members, [&](const auto& member) { return member.rack == rack; });
    if (rack.empty() || rack == settings.rack || (settings.has_zone && !predates_zones)) return std::nullopt;
    return StartStep{StartKind::restart_with_rack, "the node that this one replaces is in the rack " + rack, {rack}};
}

/// Returns the lowest number above the members' that belongs to none of the `waiting` pods.
int first_gap(const Release& release, const Nodes& nodes, const std::vector<std::string>& waiting) {
    int out = pods_needed(release, nodes);
    while (std::ranges::count(waiting, release.pod(out)) != 0) ++out;
    return out;
}

/// New pods are added in one plan, so that data moves only once.
std::optional<StartStep> join_together(const PodSettings& settings, const StartFacts& facts) {
    const std::vector<std::string> members = member_names(facts.view->nodes);
    // A node that has the name of a member replaces that member instead. A pod beyond the count is being deleted.
    std::vector<std::string> waiting = names_where(facts.view->nodes, [&](const auto& node) {
        const int ordinal = settings.release.ordinal(node.name);
        return node.epoch == 0 && !is_down(node) && ordinal >= 0 && (!facts.pods || ordinal < *facts.pods) &&
               std::ranges::count(members, node.name) == 0;
    });
    if (std::ranges::count(waiting, settings.pod) == 0) return std::nullopt;
    if (const auto down = down_members(facts.view->nodes); !down.empty())
        return only_say("waiting to join, because these nodes are down: " + kit::joined(down));
    // This pod may be running on the machine of a member that has just stopped, and must then remain free to give way.
    const autoscale::Seen seen{{}, facts.view->nodes};
    if (const thrift::NodeStanding* silent = autoscale::find_silent(seen))
        return only_say("waiting to join until " + silent->name + " responds");
    if (std::ssize(members) + std::ssize(waiting) < facts.pods.value_or(settings.replicas) && facts.is_patient)
        return only_say("waiting for the other new pods, in order to join with them");
    // Only the last pods of a StatefulSet can be withdrawn, so no member may come after a pod that might never start.
    const int gap = first_gap(settings.release, facts.view->nodes, waiting);
    if (settings.release.ordinal(settings.pod) > gap)
        return only_say("waiting for " + settings.release.pod(gap) +
                        ", because pods join in the order of their numbers");
    std::erase_if(waiting, [&](const std::string& name) { return settings.release.ordinal(name) > gap; });
    if (!facts.is_ring_at_rest) return only_say("waiting to join until the rebalancing in progress has finished");
    return StartStep{StartKind::join, "", waiting};
}

StartStep await_ring(const PodSettings& settings, const StartFacts& facts) {
    if (facts.view) {
        if (auto step = adopt_placement(settings, facts)) return *step;
        if (auto step = settings.joins ? join_together(settings, facts) : std::nullopt) return *step;
    } else if (facts.recorded_replicas > 0 && facts.recorded_replicas != settings.replicas) {
        return {StartKind::restart, "replicas has changed to " + std::to_string(facts.recorded_replicas) +
                                        " before the cluster has formed"};
    }
    return only_say("not in the ring yet: " + facts.status.problem);
}

}  // namespace

StartStep next_start_step(const PodSettings& settings, const StartFacts& facts) {
    if (has_left(facts.status)) return handle_removal(settings, facts);
    StartStep out = is_forming(facts.status) ? await_ring(settings, facts) : StartStep{};
    // A node outside the ring gets no traffic although it is admitted, because it fails the readiness probe.
    out.admits = is_forming(facts.status) || (is_own_member(facts.status) && is_up_to_date(facts.status));
    return out;
}

}  // namespace ashlar::cli::kubernetes
