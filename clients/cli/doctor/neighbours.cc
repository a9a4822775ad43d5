// Checks that all nodes of this machine are running, and that the cluster knows which nodes share a machine.
#include <algorithm>
#include <map>

#include "doctor/doctor.h"
#include "kit/joined.h"

namespace ashlar::cli::doctor {
namespace {

Check check_own_machine(const NodeSettings& settings, const thrift::StatusResponse& status) {
    const std::string& machine = settings.text("node.machine");
    const std::uint64_t wanted = settings.number("node.machine_nodes");
    const auto up =
        static_cast<std::uint64_t>(std::ranges::count_if(status.nodes, [&](const thrift::NodeStanding& node) {
            return node.machine == machine && node.state != "down";
        }));
    Check out{"machine", machine + ": " + std::to_string(up) + " of " + std::to_string(wanted) + " nodes are up"};
    if (up < wanted) {
        out.harm = "Some of this machine's cores are idle, and some keys are missing a replica.";
        out.remedy =
            "run `ashlar machine status` to see which nodes are stopped, and `ashlar doctor --node NUMBER` to see why";
    } else if (up > wanted) {
        out.harm =
            "Either another machine has the same name, or this node has not been restarted since more nodes were set "
            "up.";
        out.remedy = "give each machine a unique name with `ashlar machine setup --name NAME`, and restart its nodes";
    }
    return out;
}

/// Reports nodes that share a host address although the cluster assumes that they fail independently.
void check_shared_hosts(const thrift::StatusResponse& status, Checks& checks) {
    std::map<std::string, std::vector<const thrift::NodeStanding*>> hosts;
    for (const thrift::NodeStanding& node : status.nodes) {
        const std::string host = node.address.substr(0, node.address.rfind(':'));
        const bool is_trial = host.empty() || host.starts_with("127.") || host == "[::1]" || host == "localhost";
        if (!is_trial && node.state != "down") hosts[host].push_back(&node);
    }
    for (const auto& [host, nodes] : hosts) {
        const thrift::NodeStanding& first = *nodes.front();
        std::vector<std::string> names;
        bool are_apart = false;
        for (const thrift::NodeStanding* node : nodes) {
            names.push_back(node->name);
            are_apart = are_apart || node->machine != first.machine || node->rack != first.rack;
        }
        if (are_apart)
            checks.push_back({"nodes at " + host, kit::joined(names) + " differ in node.machine or node.rack",
                              "If these nodes run on the same machine, losing it can lose several replicas of a key.",
                              "give them the same node.machine and rack, restart them, and run `ashlar cluster plan "
                              "--join machine:NAME`"});
    }
}

}  // namespace

void check_neighbours(const NodeSettings& settings, const thrift::StatusResponse& status, Checks& checks) {
    if (settings.values.contains("node.machine") && !settings.text("node.machine").empty())
        checks.push_back(check_own_machine(settings, status));
    check_shared_hosts(status, checks);
}

}  // namespace ashlar::cli::doctor
