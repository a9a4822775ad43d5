#include "server/console/change_json.h"

#include <array>
#include <boost/json.hpp>
#include <charconv>

#include "kit/text.h"
#include "member/down_verdict.h"
#include "server/console/asked_fields.h"
#include "server/status/names.h"

namespace ashlar::server {
namespace {

namespace json = boost::json;
using Action = RingRequest::Action;

constexpr std::size_t names_max = 64;

Result<std::vector<std::string>> names_in(const json::object& object, const char* name) {
    std::vector<std::string> out;
    const json::value* found = object.if_contains(name);
    if (found == nullptr) return out;
    const bool is_list = found->is_array() && found->get_array().size() <= names_max;
    if (!is_list) return fail(Code::invalid_request, kit::text(name, " must be a list of up to ", names_max, " nodes"));
    for (const json::value& one : found->get_array()) {
        if (!one.is_string()) return fail(Code::invalid_request, kit::text(name, " must be a list of names"));
        out.emplace_back(one.get_string());
    }
    return out;
}

}  // namespace

json::object survival_json(const Survival& may) {
    json::object out{{"nodes", may.nodes}, {"racks", may.racks}};
    if (may.machines) out["machines"] = *may.machines;
    return out;
}

Result<RingRequest> parse_change(const json::object& asked) {
    constexpr std::array<std::pair<View, Action>, 5> actions{{{"plan", Action::plan},
                                                              {"commit", Action::commit},
                                                              {"pause", Action::pause},
                                                              {"resume", Action::resume},
                                                              {"cancel", Action::cancel}}};
    const std::string wanted = asked_text(asked, "action");
    RingRequest out;
    for (const auto& [name, action] : actions)
        if (name == wanted) out.action = action;
    if (out.action == Action::status)
        return fail(Code::invalid_request, "action must be plan, commit, pause, resume or cancel");
    for (const auto& [name, into] : {std::pair{"join", &out.join}, {"leave", &out.leave}, {"dead", &out.dead}}) {
        auto names = names_in(asked, name);
        if (!names) return names.error();
        *into = std::move(*names);
    }
    out.balance = asked_flag(asked, "balance");
    const std::string plan = asked_text(asked, "plan");
    const char* end = plan.data() + plan.size();
    if (out.action == Action::commit &&
        (plan.size() != 16 || std::from_chars(plan.data(), end, out.plan, 16).ptr != end))
        return fail(Code::invalid_request, "plan must be a plan ID of 16 hex digits");
    return out;
}

json::object plan_json(const RingReport& plan) {
    json::array rows;
    for (const PlannedNode& node : plan.nodes)
        rows.push_back(json::array{node.name, node.held_now, node.held_then, node.receives_bytes, node.disk_used_then,
                                   node.disk_bytes});
    json::object out{{"moved_bytes", plan.moved_bytes},
                     {"seconds", plan.seconds},
                     {"is_rate_assumed", plan.assumed_bytes_per_second != 0},
                     {"survives_before", survival_json(plan.before)},
                     {"survives_during", survival_json(plan.during)},
                     {"survives_after", survival_json(plan.after)},
                     {"warnings", json::array(plan.warnings.begin(), plan.warnings.end())},
                     {"no_gain", plan.no_gain},
                     {"columns", json::array{"name", "held_now_ppm", "held_then_ppm", "receives_bytes",
                                             "disk_used_then_bytes", "disk_bytes"}},
                     {"rows", std::move(rows)}};
    if (plan.plan != 0) out["plan"] = kit::hex16(plan.plan);
    return out;
}

json::object change_json(const ConsoleFacts& facts) {
    json::array advice, members;
    for (const CapacityAdvice& one : facts.status.capacity)
        advice.push_back({{"datacentre", one.datacentre},
                          {"state", server::name_of(one.state)},
                          {"text", one.sentence},
                          {"have", one.have},
                          {"wanted", one.wanted},
                          {"busy_milli", one.busy_milli}});
    for (const NodeStatus& node : facts.status.nodes) {
        if (!node.member) continue;
        json::object one{{"name", node.entry.name}, {"state", member::name_of(node.state)}};
        if (!node.entry.machine.empty()) one["machine"] = node.entry.machine;
        members.push_back(std::move(one));
    }
    const std::vector<std::string>& waiting = facts.change.waiting;
    return {{"waiting", json::array(waiting.begin(), waiting.end())},
            {"advice", std::move(advice)},
            {"members", std::move(members)}};
}

}  // namespace ashlar::server
