// Carries out the steps of the autoscaler for plain machines on the model.
#include "autoscale/next_step.h"
#include "model_view.h"
#include "policies.h"

namespace ashlar::bench {
namespace {

using cli::autoscale::Step;

class AshlarPolicy final : public Policy {
public:
    explicit AshlarPolicy(const Model& model)
        : view_(model),
          autoscale_({.most = model.max_nodes, .least = model.min_nodes, .adds = true, .returns = true}) {}

    void measure(const ModelCluster& cluster) override { view_.measure(cluster); }

    void act(ModelCluster& cluster) override {
        for (const Step& step : autoscale_.next(view_.see(cluster), cluster.now())) carry_out(step, cluster);
    }

private:
    void carry_out(const Step& step, ModelCluster& cluster) {
        switch (step.kind) {
            case Step::Kind::none:
                return;
            case Step::Kind::add:
                cluster.request(step.nodes.front(), step.rack);
                return (void)autoscale_.added(step.nodes.front(), true, "", cluster.now());
            case Step::Kind::remove:
                cluster.release(step.nodes.front());
                return autoscale_.returned(step.nodes.front(), true, cluster.now());
            case Step::Kind::join:
                return cluster.join(step.nodes);
            case Step::Kind::leave:
                for (const std::string& node : step.nodes) autoscale_.leaves(node);
                return cluster.leave(step.nodes);
            case Step::Kind::cancel:
                return cluster.cancel();
        }
    }

    ModelView view_;
    cli::autoscale::Autoscale autoscale_;
};

}  // namespace

std::unique_ptr<Policy> ashlar_policy(const Model& model) {
    return std::make_unique<AshlarPolicy>(model);
}

}  // namespace ashlar::bench
