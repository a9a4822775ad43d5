#include "server/planning/ring_request.h"

#include "kit/text.h"

namespace ashlar::server {
namespace {

std::string plan_words(const RingRequest& plan) {
    std::string out = "plan a ring change";
    const auto add = [&out](View option, View node) { out += kit::text(" --", option, " ", node); };
    for (const std::string& node : plan.join) add("join", node);
    for (const std::string& node : plan.leave) add("leave", node);
    for (const std::string& node : plan.dead) add("dead", node);
    for (const auto& [before, next] : plan.replace) add("replace", before + "=" + next);
    if (plan.partitions != 0) add("partitions", kit::text(plan.partitions));
    return out;
}

port::Need need_of(const RingRequest& ring) {
    switch (ring.action) {
        case RingRequest::Action::status:
        case RingRequest::Action::advice:
            return {kit::right::status, "view the ring status"};
        case RingRequest::Action::plan:
            return {kit::right::operate, plan_words(ring)};
        case RingRequest::Action::commit:
            return {kit::right::operate, "commit plan " + kit::hex16(ring.plan)};
        case RingRequest::Action::pause:
            return {kit::right::operate, "pause rebalancing"};
        case RingRequest::Action::resume:
            return {kit::right::operate, "resume rebalancing"};
        case RingRequest::Action::note:
            return {kit::right::operate, "store the autoscaler's status"};
        case RingRequest::Action::targets:
            return {kit::right::operate, "store the autoscaler's targets"};
        case RingRequest::Action::claims:
            return {kit::right::operate, "store the autoscaler's claims on machine names"};
        case RingRequest::Action::cancel:
            break;
    }
    return {kit::right::operate, "cancel rebalancing"};
}

}  // namespace

port::Need ChangeRing::need() const {
    port::Need out = need_of(ring);
    out.explains_changes = true;
    return out;
}

}  // namespace ashlar::server
