#include "restart/stop_check.h"

#include <algorithm>
#include <thread>

#include "ashlar_constants.h"
#include "client/fault.h"
#include "common/signals.h"
#include "kit/joined.h"

namespace ashlar::cli::restart {
namespace {

constexpr auto check_interval = std::chrono::milliseconds(500);

bool may_pass(const Failure& failure) {
    if (failure.error_code == 0) return failure.exit != Exit::usage && !failure.unknown_call;
    return client::is_transient(failure.error_code);
}

/// Returns the first transient reason why the nodes cannot be stopped, or an empty text if there is none.
std::string first_passing_reason(const thrift::CheckStopResponse& checked) {
    return checked.passing_reasons.empty() ? "" : checked.passing_reasons.front();
}

}  // namespace

Result<thrift::CheckStopResponse> check_stop(const Route& admin, const thrift::CheckStopRequest& request) {
    std::optional<Failure> worst;
    for (const Endpoint& endpoint : each_node(admin.endpoints)) {
        Route route = admin;
        route.endpoints = {endpoint};
        auto checked = Connection<thrift::AshlarAdminClient>(route).ask(
            Repeat::elsewhere, &thrift::AshlarAdminClient::check_stop, request);
        if (checked) return checked;
        Failure failure = checked.failure();
        if (failure.error_code == thrift::g_ashlar_constants.ERROR_NOT_FOUND) failure.exit = Exit::not_found;
        if (!may_pass(failure)) return failure;
        if (!worst) worst = failure;
    }
    return worst.value_or(misused("--admin names no node"));
}

Result<thrift::CheckStopResponse> check_until(const Route& admin, const thrift::CheckStopRequest& request,
                                              Clock::time_point deadline, const Awaited& awaited,
                                              const ProgressHandler& on_progress) {
    for (std::string said;; std::this_thread::sleep_for(check_interval)) {
        auto checked = check_stop(admin, request);
        if (!checked && !may_pass(checked.failure())) return checked;
        const std::string missing = checked ? awaited(*checked) : "no node in --admin can be asked";
        if (missing.empty() || Clock::now() >= deadline || interrupted() != 0) return checked;
        if (std::exchange(said, missing) != missing) on_progress("waiting: " + missing);
    }
}

Result<thrift::CheckStopResponse> wait_until_safe(const Route& admin, const thrift::CheckStopRequest& request,
                                                  Clock::time_point deadline, const ProgressHandler& on_progress) {
    const auto first_reason = [](const thrift::CheckStopResponse& checked) {
        return checked.reasons.empty() || checked.lasting ? std::string() : checked.reasons.front();
    };
    return check_until(admin, request, deadline, first_reason, on_progress);
}

Result<thrift::CheckStopResponse> wait_for_passing_reasons(const Route& admin, const thrift::CheckStopRequest& request,
                                                           Clock::time_point deadline,
                                                           const ProgressHandler& on_progress) {
    return check_until(admin, request, deadline, first_passing_reason, on_progress);
}

bool is_down(const thrift::CheckedMember& member) {
    return member.__isset.down ? member.down : reason_of_older_node(0, member.trouble) == "down";
}

const char* verdict_of(const thrift::CheckStopResponse& checked) {
    if (checked.reasons.empty()) return "safe";
    return checked.lasting && first_passing_reason(checked).empty() ? "never" : "wait";
}

bool is_only_in_memory(const thrift::CheckStopResponse& checked) {
    const auto says_so = [](const std::string& text) { return reason_of_older_node(0, text) == "only_in_memory"; };
    return checked.__isset.only_in_memory ? checked.only_in_memory : std::ranges::any_of(checked.reasons, says_so);
}

Failure unsafe_to_stop(const std::string& who, const thrift::CheckStopResponse& checked) {
    std::string out = "it is not safe to stop " + who + ":";
    for (const std::string& reason : checked.reasons) out += "\n  " + reason;
    std::vector<std::string> down;
    for (const thrift::CheckedMember& member : checked.members)
        if (is_down(member) && std::ranges::count(checked.missed_members, member.name) != 0)
            down.push_back(member.name);
    if (!down.empty()) out += "\nStart or replace " + kit::joined(down) + " first.";
    if (checked.lasting)
        out += std::string(checked.passing_reasons.empty() ? "\nWaiting" : "\nWaiting alone") +
               " will not help. Stop fewer nodes, add replicas, or accept the outage with --ignore-table TABLE.";
    return failed(out, "unsafe_to_stop");
}

}  // namespace ashlar::cli::restart
