#include "survey_audit.h"

#include <algorithm>

#include "kit/text.h"

namespace ashlar::sim {

void SurveyAudit::heard(NodeId from, const wire::Message& message, const Ring& ring) {
    if (const auto* ask = std::get_if<wire::ClearRequest>(&message)) {
        Request& request =
            requests_.try_emplace({from, ask->ref.value}, Request{++events_, *ask, false, {}}).first->second;
        if (ask->epoch != ring.epoch) return;
        request.is_of_own_ring = true;
        if (ask->of_all) request.members = ring.members;
    }
    const auto* response = std::get_if<wire::ClearResponse>(&message);
    if (response == nullptr || !response->fault.none() || !response->withheld_by.empty()) return;
    const auto question = questions_.find(response->ref.value);
    if (question == questions_.end()) return;
    std::uint64_t& latest = clear_[{from, question->second.epoch}];
    latest = std::max(latest, question->second.sent);
}

std::optional<std::string> SurveyAudit::said(NodeId self, NodeId to, const wire::Message& message) {
    if (const auto* ask = std::get_if<wire::ClearRequest>(&message); ask != nullptr && !ask->of_all)
        questions_.try_emplace(ask->ref.value, Question{++events_, ask->epoch});
    const auto* response = std::get_if<wire::ClearResponse>(&message);
    if (response == nullptr || !response->fault.none() || !response->withheld_by.empty()) return std::nullopt;
    const Request& request = requests_[{to, response->ref.value}];
    const Epoch epoch = request.message.epoch;
    if (!request.is_of_own_ring) return kit::text("it permits a purge in epoch ", epoch.value, " by another ring");
    for (const Member& member : request.members)
        if (member.node != self && clear_[{member.node, epoch}] < request.arrived)
            return kit::text("it permits a purge although ", kit::hex16(member.node.value), " was not found clear");
    return std::nullopt;
}

}  // namespace ashlar::sim
