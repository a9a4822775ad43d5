#include "kubernetes/scale_decision.h"

#include <algorithm>
#include <map>
#include <sstream>

#include "kit/joined.h"
#include "kit/text.h"
#include "kubernetes/pod_files.h"

namespace ashlar::cli::kubernetes {
namespace {

using ScaleKind = ScaleStep::Kind;

constexpr std::string_view decommissioned_prefix = "decommissioned ", vacated_prefix = "vacated ";

ScaleStep hold(std::string sentence) {
    return {ScaleKind::none, std::move(sentence)};
}

ScaleStep trouble(ScaleStep step) {
    step.problem = step.sentence;
    return step;
}

std::string cannot_grow(const std::string& why) {
    return "the cluster cannot grow, because " + why;
}

/// Waits for something that usually takes seconds, and is therefore a problem only while the cluster lacks nodes.
ScaleStep wait_for(const std::string& what, const thrift::CapacityAdvice* advice) {
    ScaleStep out = hold("waiting for " + what);
    if (advice != nullptr && autoscale::is_short(*advice))
        out.problem = cannot_grow("the autoscaler is " + out.sentence);
    return out;
}

/// Whether the advice leaves it open that more nodes are needed. It has no figures just after a change of the ring.
bool may_need_nodes(const thrift::CapacityAdvice& advice) {
    return advice.state == "short" || advice.state == "rising" || advice.state == "moving" || advice.state == "blocked";
}

/// Returns the advice for the data centre of the release's pods.
const thrift::CapacityAdvice* find_advice(const Release& release, const autoscale::Seen& seen) {
    for (const thrift::CapacityAdvice& advice : seen.advice)
        for (const thrift::NodeStanding& node : seen.nodes)
            if (node.member && release.ordinal(node.name) >= 0 && autoscale::is_in(node, advice.datacentre))
                return &advice;
    return nullptr;
}

int count_members(const Nodes& nodes, const thrift::CapacityAdvice& advice) {
    return static_cast<int>(std::ranges::count_if(
        nodes, [&](const auto& node) { return node.member && autoscale::is_in(node, advice.datacentre); }));
}

/// Returns how many of the nodes must stay so that each one after them leaves a rack that is among the largest. Only
/// the last pod can be removed, and the scheduler need not have spread the pods over the zones in their order.
std::ptrdiff_t fewest_evenly_spread(const Nodes& nodes) {
    std::map<std::string, int> sizes;
    for (const thrift::NodeStanding& node : nodes) ++sizes[node.rack];
    std::ptrdiff_t stay = std::ssize(nodes);
    for (; stay > 0; --stay) {
        int& size = sizes[nodes[stay - 1].rack];
        if (std::ranges::any_of(sizes, [&](const auto& rack) { return rack.second > size; })) break;
        --size;
    }
    return stay;
}

}  // namespace

void ScaleDecision::decommissions(const Nodes& nodes) {
    for (const thrift::NodeStanding& node : nodes) decommissioned_.insert(node.node);
}

std::string ScaleDecision::memory() const {
    std::string out;
    for (const std::string& id : decommissioned_) out += kit::text(decommissioned_prefix, id, "\n");
    for (const int ordinal : vacated_) out += kit::text(vacated_prefix, ordinal, "\n");
    return out;
}

void ScaleDecision::recall(const std::string& memory) {
    std::istringstream lines(memory);
    for (std::string line; std::getline(lines, line);) {
        if (line.starts_with(decommissioned_prefix)) decommissioned_.insert(line.substr(decommissioned_prefix.size()));
        if (line.starts_with(vacated_prefix)) vacated_.insert(count_in(line.substr(vacated_prefix.size()), -1));
    }
}

void ScaleDecision::update_records(const ScaleFacts& facts, std::int64_t now) {
    const autoscale::Seen& seen = *facts.seen;
    // A member that remains after the rebalancing is not leaving.
    for (const thrift::NodeStanding& node : seen.nodes)
        if (node.member && !seen.moves) decommissioned_.erase(node.node);
    if (!seen.moves && facts.spare.empty()) decommissioned_.clear();
    std::erase_if(vacated_, [&](int ordinal) { return ordinal < facts.set.replicas; });
    const thrift::CapacityAdvice* advice = find_advice(release_, seen);
    new_pods_.observe(facts, advice == nullptr || advice->have < least_ || may_need_nodes(*advice), now);
}

std::optional<ScaleStep> ScaleDecision::withdraw_pods(const ScaleFacts& facts, std::int64_t now) {
    auto withdrawal = new_pods_.withdraw(facts, now);
    if (!withdrawal) return std::nullopt;
    withdrawal->claims.insert(withdrawal->claims.end(), vacated_.begin(), vacated_.end());
    return ScaleStep{
        ScaleKind::scale,
        kit::text("withdrawing the pods from ", release_.pod(withdrawal->replicas), " on, because ", withdrawal->why),
        withdrawal->replicas, std::move(withdrawal->claims)};
}

/// Removes pods from the highest number down, as long as their nodes have left.
std::optional<ScaleStep> ScaleDecision::release_pods(const ScaleFacts& facts) const {
    ScaleStep out{ScaleKind::scale, "", facts.set.replicas};
    std::vector<std::string> left, kept;
    for (int ordinal = out.replicas - 1; facts.spare.contains(ordinal); --ordinal) {
        const std::optional<thrift::StatusResponse>& status = facts.spare.at(ordinal).status;
        if (!status || !has_left(*status) || !has_delivered_hints(*status)) break;
        left.push_back(release_.pod(ordinal));
        const bool is_disposable = status->handed_over && decommissioned_.contains(status->node);
        is_disposable ? out.claims.push_back(ordinal) : kept.push_back(left.back());
        out.replicas = ordinal;
    }
    if (out.replicas == facts.set.replicas) return std::nullopt;
    out.sentence = kit::text("lowering the number of pods to ", out.replicas,
                             ". These nodes have left the cluster: ", kit::joined(left));
    if (!kept.empty()) out.sentence += ". The claims of these pods are kept: " + kit::joined(kept);
    return out;
}

ScaleStep ScaleDecision::delete_claims() const {
    std::vector<std::string> pods;
    for (const int ordinal : vacated_) pods.push_back(release_.pod(ordinal));
    return {
        ScaleKind::delete_claims, "deleting the claims of " + kit::joined(pods), 0, {vacated_.begin(), vacated_.end()}};
}

ScaleStep ScaleDecision::while_moving(const thrift::CapacityAdvice& advice, const autoscale::Seen& seen) const {
    const bool is_ours = std::ranges::any_of(seen.nodes, [&](const auto& node) {
        return decommissioned_.contains(node.node) && std::ranges::count(advice.leaving, node.name) != 0;
    });
    if (is_ours && std::min(advice.wanted, most_) > advice.have)
        return {ScaleKind::cancel, "keeping " + kit::joined(advice.leaving) + ", because the load has risen again"};
    if (const std::string stall = autoscale::stall_of(seen); !stall.empty()) return trouble(hold(cannot_grow(stall)));
    return hold("waiting for rebalancing to finish");
}

std::optional<ScaleStep> ScaleDecision::grow(const ScaleFacts& facts, const thrift::CapacityAdvice& advice,
                                             std::int64_t now) const {
    const Nodes& nodes = facts.seen->nodes;
    const int count = facts.set.replicas;
    const bool is_short = autoscale::is_short(advice);
    // A pod between the members whose node has left adds no capacity.
    const int wanted = is_short ? advice.wanted + pods_needed(release_, nodes) - count_members(nodes, advice) : 0;
    int target = std::max(std::min(wanted, most_), least_);
    if (target <= count) {
        if (wanted <= count || !facts.spare.empty()) return std::nullopt;
        return trouble(hold(cannot_grow(kit::text("it has the maximum of ", most_, " pods"))));
    }
    if (const std::string disturbance = disturbance_of(release_, facts); !disturbance.empty())
        return trouble(hold(cannot_grow(disturbance)));
    target = std::min(target, new_pods_.limit(facts, now));
    if (target <= count) return std::nullopt;
    if (advice.__isset.step && advice.step > 1) {
        // The scheduler spreads each round of pods over the zones, so the highest numbers always span all of them.
        if (!std::ranges::all_of(facts.spare, [](const auto& spare) { return spare.second.pod.has_machine(); }))
            return std::nullopt;
        target = count + std::min(target - count, advice.step);
    }
    return ScaleStep{ScaleKind::scale,
                     kit::text("raising the number of pods to ", target, ": ",
                               is_short ? advice.sentence : kit::text("the minimum is ", least_)),
                     target};
}

ScaleStep ScaleDecision::await_new_pods(const ScaleFacts& facts) const {
    for (const auto& [ordinal, spare] : facts.spare) {
        if (spare.pod.has_machine()) continue;
        ScaleStep out = hold("waiting, because " + new_pods_.describe(ordinal, spare));
        if (is_rejected(spare.pod, facts.set)) out.problem = cannot_grow(new_pods_.describe(ordinal, spare));
        return out;
    }
    if (const auto down = down_members(facts.seen->nodes); !down.empty())
        return trouble(hold(cannot_grow("these nodes are down: " + kit::joined(down))));
    return hold("waiting for the pods from " + release_.pod(facts.spare.begin()->first) + " on to join");
}

ScaleStep ScaleDecision::shrink(const ScaleFacts& facts, const thrift::CapacityAdvice& advice) const {
    const Nodes& nodes = facts.seen->nodes;
    const int keep = std::max(advice.wanted, least_);
    if (advice.state != "ample" || keep >= advice.have || advice.have != count_members(nodes, advice)) return {};
    ScaleStep out{ScaleKind::decommission};
    for (const thrift::NodeStanding& node : nodes) {
        if (!node.member) continue;
        // Hints would have to be moved too.
        if (is_down(node) || node.hints_owed != 0)
            return hold("not scaling down until " + node.name + " has caught up");
        if (release_.ordinal(node.name) >= 0) out.nodes.push_back(node);
    }
    if (const thrift::NodeStanding* silent = autoscale::find_silent(*facts.seen))
        return hold("not scaling down until " + silent->name + " responds");
    if (facts.set.ready < std::ssize(out.nodes)) return hold("not scaling down until all pods are ready");
    if (const std::string disturbance = disturbance_of(release_, facts); !disturbance.empty())
        return hold("not scaling down while " + disturbance);
    std::ranges::sort(out.nodes, {}, [this](const auto& node) { return release_.ordinal(node.name); });
    auto stay = std::max<std::ptrdiff_t>(std::ssize(out.nodes) - (advice.have - keep), least_);
    if (stay >= std::ssize(out.nodes)) return {};
    stay = std::max(stay, fewest_evenly_spread(out.nodes));
    if (stay == std::ssize(out.nodes))
        return trouble(hold("not scaling down, because the last pod is " + out.nodes.back().name + ", and its zone " +
                            out.nodes.back().rack + " already has fewer nodes than another"));
    out.nodes.erase(out.nodes.begin(), out.nodes.begin() + stay);
    // A pod that a backup is reading cannot be deleted after its node has left, and the cluster cannot grow until the
    // pod is gone. It is better to keep that node as a member.
    if (facts.attended && *facts.attended >= release_.ordinal(out.nodes.front().name))
        return trouble(hold("not scaling down while a backup or another program is connected to the admin port of " +
                            release_.pod(*facts.attended) + ", or that port does not respond"));
    out.sentence =
        kit::text("the cluster needs only ", keep, " nodes: decommissioning ", kit::joined(member_names(out.nodes)));
    return out;
}

ScaleStep ScaleDecision::next(const ScaleFacts& facts, std::int64_t now) {
    ScaleStep out = decide(facts, now);
    if (const std::string obstacle = new_pods_.obstacle(); out.problem.empty() && !obstacle.empty())
        out.problem = cannot_grow(obstacle) + "; trying again later";
    return out;
}

ScaleStep ScaleDecision::decide(const ScaleFacts& facts, std::int64_t now) {
    const int count = facts.set.replicas;
    if (count == 0 || facts.set.is_deleted) return hold("the StatefulSet has been scaled to zero or deleted");
    if (facts.seen && !autoscale::is_current(*facts.seen)) return {};
    if (const int needed = facts.seen ? pods_needed(release_, facts.seen->nodes) : 0; count < needed)
        return {ScaleKind::scale,
                kit::text("restoring the number of pods from ", count, " to ", needed, ", because they hold data"),
                needed};
    if (facts.seen) update_records(facts, now);
    // Helm has rendered the number of pods by the time that its job runs, so only a member's need justifies a change.
    if (facts.seen && (!facts.is_shrink_job_running || !disturbance_of(release_, facts).empty()))
        if (auto step = withdraw_pods(facts, now)) return *step;
    // Kubernetes deletes no pod while it fails to create another, so a withdrawn pod can keep a member's quota for
    // ever.
    if (!facts.surplus.empty())
        return {ScaleKind::delete_pods,
                "deleting the pods from " + release_.pod(count) + " on, to make room for a member"};
    if (facts.is_shrink_job_running)
        return trouble(
            hold("waiting for an upgrade or a rollback, whose job " + release_.name + "-shrink has not ended"));
    // A pod must not be requested again while its predecessor and its claim are being deleted.
    if (!facts.set.is_observed) return {};
    const thrift::CapacityAdvice* advice = facts.seen ? find_advice(release_, *facts.seen) : nullptr;
    if (facts.set.existing > count)
        return wait_for("the pods from " + release_.pod(count) + " on to terminate", advice);
    if (advice == nullptr) {
        // The first ring cannot form with fewer pods than the minimum.
        if (count >= least_) return hold("waiting for a member of the cluster to respond");
        return {ScaleKind::scale, kit::text("raising the number of pods to the minimum of ", least_), least_};
    }
    if (!vacated_.empty()) return delete_claims();
    if (facts.seen->moves) return while_moving(*advice, *facts.seen);
    for (const auto& [ordinal, pod] : facts.spare)
        if (pod.status && has_left(*pod.status) && autoscale::is_attended(*pod.status))
            return trouble(hold("keeping " + release_.pod(ordinal) +
                                ", which has left, while a backup or another program is connected to its admin port"));
    if (auto step = release_pods(facts)) return *step;
    for (const auto& [ordinal, pod] : facts.spare) {
        const std::string name = release_.pod(ordinal);
        if (pod.status && is_own_member(*pod.status)) return {};  // It has joined since the member responded.
        // The pod restarts its node once that has left, so it may not respond for a moment.
        const bool was_ours = std::ranges::any_of(facts.seen->nodes, [&](const auto& node) {
            return node.name == name && decommissioned_.contains(node.node);
        });
        if (pod.status ? !is_forming(*pod.status) : was_ours)
            return wait_for(name + " to confirm that it has left and has delivered its hints", advice);
    }
    if (auto step = grow(facts, *advice, now)) return *step;
    return facts.spare.empty() ? shrink(facts, *advice) : await_new_pods(facts);
}

}  // namespace ashlar::cli::kubernetes
