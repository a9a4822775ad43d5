// Carries out the steps of the Helm chart's autoscaler on the model. Each pod needs a new machine, and Kubernetes
// always has room for one.
#include <algorithm>
#include <optional>

#include "kubernetes/scale_decision.h"
#include "model_view.h"
#include "policies.h"

namespace ashlar::bench {
namespace {

namespace kubernetes = cli::kubernetes;

/// A pod is scheduled this long before its node runs, and a new node waits this long for the other new pods.
constexpr std::int64_t pod_start_s = 60, company_s = 60;

class ChartPolicy final : public Policy {
public:
    explicit ChartPolicy(const Model& model) : view_(model), decision_(release_, model.min_nodes, model.max_nodes) {}

    void measure(const ModelCluster& cluster) override { view_.measure(cluster); }

    void act(ModelCluster& cluster) override {
        carry_out(decision_.next(gather(cluster), cluster.now()), cluster);
        join_new_pods(cluster);
    }

private:
    /// The model keeps its machines in the order of their requests, which is that of the pods' numbers.
    kubernetes::ScaleFacts gather(const ModelCluster& cluster) const {
        kubernetes::ScaleFacts facts;
        facts.seen = view_.see(cluster);
        facts.set.replicas = facts.set.existing = static_cast<int>(cluster.machines().size());
        facts.set.is_observed = true;
        facts.set.ready = kubernetes::pods_needed(release_, facts.seen->nodes);
        for (int ordinal = facts.set.ready; ordinal < facts.set.replicas; ++ordinal) {
            const Machine& machine = cluster.machines().at(static_cast<std::size_t>(ordinal));
            kubernetes::SparePod& spare = facts.spare[ordinal];
            if (cluster.now() < machine.starts_at - pod_start_s) spare.pod.phase = kubernetes::Pod::Phase::unscheduled;
            if (machine.state == Machine::State::starting) continue;
            thrift::StatusResponse& status = spare.status.emplace();
            const bool has_left = machine.state == Machine::State::left;
            status.nodes = facts.seen->nodes;
            status.node = machine.name;
            status.epoch = has_left ? cluster.epoch() : 0;
            status.__set_removed(has_left);
            status.__set_handed_over(has_left);
        }
        return facts;
    }

    void carry_out(const kubernetes::ScaleStep& step, ModelCluster& cluster) {
        using Kind = kubernetes::ScaleStep::Kind;
        const auto count = static_cast<int>(cluster.machines().size());
        switch (step.kind) {
            case Kind::none:
            case Kind::delete_claims:
            case Kind::delete_pods:
                return;
            case Kind::scale:
                for (int ordinal = count; ordinal < step.replicas; ++ordinal)
                    cluster.request(release_.pod(ordinal), "r" + std::to_string(ordinal % cluster.model().racks));
                for (int ordinal = step.replicas; ordinal < count; ++ordinal) cluster.release(release_.pod(ordinal));
                return;
            case Kind::decommission:
                decision_.decommissions(step.nodes);
                return cluster.leave(kubernetes::member_names(step.nodes));
            case Kind::cancel:
                return cluster.cancel();
        }
    }

    /// New pods join by themselves, whatever the advice is by then. This models kubernetes/start_decision.h.
    static void join_new_pods(ModelCluster& cluster) {
        const auto first = std::ranges::find(cluster.machines(), Machine::State::waiting, &Machine::state);
        if (first == cluster.machines().end() || cluster.moves()) return;
        if (cluster.names(Machine::State::starting).empty() || cluster.now() >= first->starts_at + company_s)
            cluster.join(cluster.names(Machine::State::waiting));
    }

    const kubernetes::Release release_{"node", "replay"};
    ModelView view_;
    kubernetes::ScaleDecision decision_;
};

}  // namespace

std::unique_ptr<Policy> chart_policy(const Model& model) {
    return std::make_unique<ChartPolicy>(model);
}

}  // namespace ashlar::bench
