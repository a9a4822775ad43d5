#include "restart/rolling_restart.h"

#include <algorithm>
#include <map>
#include <thread>

#include "common/child.h"
#include "common/signals.h"
#include "kit/machine_word.h"

namespace ashlar::cli::restart {
namespace {

using Members = std::vector<thrift::CheckedMember>;

/// The nodes that are restarted together by one run of the operator's restart command.
struct Step {
    std::string name;
    Members nodes;
};

/// Finds a member by binary search, since nodes report the members sorted by name. Returns nullptr if there is none.
const thrift::CheckedMember* member_named(const Members& members, const std::string& name) {
    const auto found = std::ranges::lower_bound(members, name, {}, &thrift::CheckedMember::name);
    return found == members.end() || found->name != name ? nullptr : &*found;
}

/// Whether the member has restarted. A node that starts with an empty disk resets its start count, but gets a new ID.
bool has_restarted(const thrift::CheckedMember& before, const thrift::CheckedMember& now) {
    return now.node != before.node || now.start != before.start;
}

std::string host_part(const std::string& address) {
    const std::string host = address.substr(0, address.rfind(':'));
    return host.starts_with('[') ? host.substr(1, host.size() - 2) : host;
}

Result<std::vector<Step>> plan_steps(const Members& members, const RollingOptions& options) {
    std::map<std::string, Members> by_name;
    for (const thrift::CheckedMember& member : members) {
        const bool together = options.by_machine && !member.machine.empty();
        by_name[together ? kit::machine_word(member.machine) : member.name].push_back(member);
    }
    std::vector<std::string> named = options.skipped;
    if (!options.from.empty()) named.push_back(options.from);
    for (const std::string& name : named)
        if (!by_name.contains(name))
            return Failure{Exit::not_found,
                           "'" + name + "' is not a member that would be restarted: --dry-run lists them",
                           0,
                           {},
                           {}};
    std::vector<Step> steps;
    for (auto step = by_name.lower_bound(options.from); step != by_name.end(); ++step)
        if (std::ranges::count(options.skipped, step->first) == 0) steps.push_back({step->first, step->second});
    return steps;
}

class Restarter {
public:
    Restarter(const Route& admin, const RollingOptions& options, const ProgressHandler& on_progress)
        : admin_(admin), options_(options), on_progress_(on_progress) {}

    Result<Done> restart(const Step& step) {
        thrift::CheckStopRequest request;
        request.ignored_tables = options_.ignored_tables;
        for (const thrift::CheckedMember& node : step.nodes) request.nodes.push_back(node.name);
        if (options_.dry_run) return rehearse(step, request);
        const auto before = wait_until_safe(admin_, request, deadline(), on_progress_);
        if (interrupted() != 0) return interruption();
        if (!before) return before.failure();
        if (!before->reasons.empty()) return unsafe_to_stop(step.name, *before);
        on_progress_("restarting " + step.name);
        if (auto ran = run_command(step); !ran) return ran;
        const auto back = wait_until_back(step, before->members);
        if (!back) return back.failure();
        if (auto stable = wait_until_stable(step, *back); !stable) return stable;
        on_progress_(step.name + " is healthy again");
        return Done{};
    }

private:
    Clock::time_point deadline() const { return Clock::now() + std::chrono::seconds(options_.wait_s); }
    std::string wait_text() const { return std::to_string(options_.wait_s) + " s (--wait)"; }
    static Failure interruption() { return {interrupted_exit(), "interrupted", 0, {}, {}}; }

    /// Checks a step of a dry run. A real run would wait out a momentary problem, so this waits briefly, too.
    Result<Done> rehearse(const Step& step, const thrift::CheckStopRequest& request) {
        const auto checked =
            wait_until_safe(admin_, request, Clock::now() + std::chrono::seconds(2), [](const std::string&) {});
        if (interrupted() != 0) return interruption();
        if (!checked) return checked.failure();
        if (!checked->reasons.empty()) {
            Failure why = unsafe_to_stop(step.name, *checked);
            if (!down_before_.empty() && !checked->lasting)
                why.sentence += "\nA real run would first restart " + down_before_ + ", and then check again.";
            return why;
        }
        const bool has_down_node = std::ranges::any_of(step.nodes, is_down);
        if (has_down_node && down_before_.empty()) down_before_ = step.name;
        on_progress_("would restart " + step.name + (has_down_node ? " (it is down)" : ""));
        return Done{};
    }

    Result<Done> run_command(const Step& step) const {
        const thrift::CheckedMember& first = step.nodes.front();
        std::string names;
        for (const thrift::CheckedMember& node : step.nodes) names += (names.empty() ? "" : " ") + node.name;
        const Environment environment = {{"ASHLAR_NODE", names},
                                         {"ASHLAR_HOST", host_part(first.address)},
                                         {"ASHLAR_MACHINE", first.machine},
                                         {"ASHLAR_DATACENTRE", first.datacentre},
                                         {"ASHLAR_RACK", first.rack}};
        // The command's output goes to standard error, so that it cannot corrupt the output of --json.
        auto child = Child::start({"/bin/sh", "-c", "exec >&2\n" + options_.command}, environment, Child::Pipes::in);
        if (!child) return child.failure();
        child->close_in();
        // Keep waiting after Ctrl-C, because killing the restart command could leave the node stopped.
        for (const auto end = deadline(); !child->has_ended();
             std::this_thread::sleep_for(std::chrono::milliseconds(20)))
            if (Clock::now() >= end)
                return failed("the command for " + step.name + " did not end within " + wait_text());
        if (!child->finish()) return failed("the command for " + step.name + " ended " + child->how());
        return Done{};
    }

    /// Returns all members as they are once the nodes of the step have restarted and are healthy.
    Result<Members> wait_until_back(const Step& step, const Members& before) const {
        std::string missing, unexpected;
        const auto awaited = [&](const thrift::CheckStopResponse& checked) {
            missing.clear();
            for (const thrift::CheckedMember& was : before) {
                const thrift::CheckedMember* now = member_named(checked.members, was.name);
                const bool restarted = now != nullptr && has_restarted(was, *now);
                if (member_named(step.nodes, was.name) == nullptr) {
                    // This member was not meant to restart in this step, so a restart is an error. Trust the comparison
                    // only if the member was healthy both times, because otherwise its details may be missing.
                    if (restarted && was.trouble.empty() && now->trouble.empty()) unexpected = was.name;
                } else if (now == nullptr) {
                    missing = was.name + " is no longer a member";
                } else if (!now->trouble.empty()) {
                    missing = was.name + " " + now->trouble;
                } else if (!restarted) {
                    missing = was.name + " has not restarted";
                }
            }
            return unexpected.empty() ? missing : std::string();
        };
        const auto checked = check_until(admin_, {}, deadline(), awaited, on_progress_);
        if (!unexpected.empty())
            return failed(unexpected + " restarted during the restart of " + step.name +
                          ": check its log, and that the command restarts only $ASHLAR_NODE");
        if (checked && missing.empty()) return checked->members;
        if (interrupted() != 0) return interruption();
        if (!checked) return checked.failure();
        return failed("the command for " + step.name + " succeeded, but after " + wait_text() + " " + missing);
    }

    /// Watches the restarted nodes for a while, so that a version that crashes soon after its start is not rolled out
    /// any further. A transient problem restarts the period.
    Result<Done> wait_until_stable(const Step& step, const Members& started) const {
        if (options_.stable_s == 0) return Done{};
        const auto period = std::chrono::seconds(options_.stable_s);
        auto healthy_since = Clock::now();
        std::string crash, trouble;
        bool is_stable = false;
        const auto awaited = [&](const thrift::CheckStopResponse& checked) -> std::string {
            trouble.clear();
            for (const thrift::CheckedMember& node : step.nodes) {
                const thrift::CheckedMember* was = member_named(started, node.name);
                const thrift::CheckedMember* now = member_named(checked.members, node.name);
                if (was == nullptr || now == nullptr)
                    crash = node.name + " is no longer a member";
                else if (is_down(*now))
                    crash = node.name + " went down after its restart";
                else if (!now->trouble.empty())
                    trouble = node.name + " " + now->trouble;
                else if (has_restarted(*was, *now))
                    crash = node.name + " restarted a second time";
            }
            if (!trouble.empty()) healthy_since = Clock::now();
            is_stable = crash.empty() && Clock::now() - healthy_since >= period;
            if (is_stable || !crash.empty()) return {};
            if (!trouble.empty()) return trouble;
            return step.name + " must stay healthy for " + std::to_string(options_.stable_s) + " s (--stable-for)";
        };
        const auto checked = check_until(admin_, {}, deadline() + period, awaited, on_progress_);
        if (is_stable) return Done{};
        if (!crash.empty()) return failed(crash + ": check its log before you restart any other node");
        if (interrupted() != 0) return interruption();
        if (!checked) return checked.failure();
        return failed(step.name + " did not stay healthy for " + std::to_string(options_.stable_s) + " s within " +
                      wait_text() + (trouble.empty() ? "" : ": " + trouble));
    }

    const Route& admin_;
    const RollingOptions& options_;
    const ProgressHandler& on_progress_;
    std::string down_before_;  ///< In a dry run, the name of the first step that includes a node that is down.
};

}  // namespace

RollingOutcome rolling_restart(const Route& admin, const RollingOptions& options, const ProgressHandler& on_progress) {
    const auto first = check_stop(admin, {});
    if (!first) return {{}, {}, first.failure()};
    const auto steps = plan_steps(first->members, options);
    if (!steps) return {{}, {}, steps.failure()};
    RollingOutcome out;
    Restarter restarter(admin, options, on_progress);
    for (const Step& step : *steps) {
        if (!out.failure)
            if (const auto done = restarter.restart(step); !done) out.failure = done.failure();
        (out.failure ? out.remaining : out.restarted).push_back(step.name);
    }
    return out;
}

}  // namespace ashlar::cli::restart
