#include "server/planning/agreement_check.h"

#include <algorithm>

#include "kit/text.h"
#include "ring/replicators.h"

namespace ashlar::server {

Result<void> AgreementCheck::enough_are_up(const std::vector<NodeId>& dead,
                                           const std::vector<std::string>& allowed) const {
    const std::vector<NodeId> voters = changes_.state().agreed.voters();
    std::vector<NodeId> down;
    for (const NodeId voter : voters)
        if (members_.state(voter) == PeerState::down) down.push_back(voter);
    const std::size_t up = voters.size() - down.size();
    if (up * 2 > voters.size() || voters.empty()) return {};
    const auto refused = members_.refused();
    for (const NodeId node : down)
        if (refused.contains(node))
            return fail(Code::unavailable,
                        kit::text("a cluster change needs a majority of the ", voters.size(), " nodes, but ",
                                  names_.name_of(node),
                                  " is running with incompatible plugins or an incompatible protocol version. Fix the "
                                  "mismatch first; `ashlar status` shows it"));
    const std::string who = names_.list_of(down);
    const std::string found = kit::text("a cluster change needs a majority of the ", voters.size(), " nodes, but only ",
                                        up, up == 1 ? " is up: " : " are up: ", who,
                                        down.size() == 1 ? " is down. Start it" : " are down. Start them",
                                        " with the original data directory. If the data is permanently lost, ");
    if (!std::ranges::all_of(down, [&dead](NodeId node) { return std::ranges::count(dead, node) != 0; })) {
        std::string options = " --dead " + names_.name_of(down.front());
        for (std::size_t i = 1; i < down.size(); ++i) options += " --dead " + names_.name_of(down[i]);
        return fail(Code::unavailable, kit::text(found, "force-remove the ", down.size() == 1 ? "node" : "nodes",
                                                 " first: `ashlar cluster plan", options, " --allow no-majority`"));
    }
    if (std::ranges::count(allowed, "no-majority") == 0)
        return fail(Code::invalid_request,
                    kit::text(found, "add --allow no-majority to go on without ", who,
                              ". Do that only for nodes that are stopped: if they are merely cut off, the cluster "
                              "splits in two"));
    return {};
}

Result<void> AgreementCheck::all_have(const std::string& replicator,
                                      const std::vector<balance::MeasuredNode>& measured) const {
    const auto mine = [&replicator](const std::string& text) { return text.starts_with(replicator + " "); };
    const ledger::Agreed& agreed = changes_.state().agreed;
    const auto own = std::ranges::find(measured, changes_.state().node, &balance::MeasuredNode::node);
    const auto wanted = std::ranges::find_if(own->replicators, mine);
    if (wanted == own->replicators.end())
        return fail(Code::unsupported, kit::text(names_.name_of(own->node), " does not have the plugin replicator_",
                                                 replicator, ".so: `ashlar plugin list` shows the installed plugins"));
    std::vector<NodeId> silent, lacking, different;
    for (const Member& member : agreed.members()) {
        if (std::ranges::binary_search(agreed.move.dead, member.node)) continue;
        const auto said = std::ranges::find(measured, member.node, &balance::MeasuredNode::node);
        if (said == measured.end())
            silent.push_back(member.node);
        else if (const auto theirs = std::ranges::find_if(said->replicators, mine); theirs == said->replicators.end())
            lacking.push_back(member.node);
        else if (!ring::agree(*theirs, *wanted))
            different.push_back(member.node);
    }
    if (!lacking.empty())
        return fail(
            Code::unsupported,
            kit::text(names_.list_of(lacking), lacking.size() == 1 ? " does" : " do",
                      " not have the plugin replicator_", replicator,
                      ".so: install it in plugins.directory on each such node, restart the node, and plan again"));
    if (!different.empty())
        return fail(Code::unsupported,
                    kit::text("the replicator ", replicator, " has a different major version or different settings on ",
                              names_.list_of(different), " than on this node, which has '", *wanted,
                              "': make them match, restart the nodes that you changed, and plan again"));
    if (silent.empty()) return {};
    return fail(
        Code::unavailable,
        kit::text(
            names_.list_of(silent), " did not report whether the replicator ", replicator,
            " is installed: start the nodes that are down, or force-remove them first (`ashlar cluster plan --dead`)"));
}

}  // namespace ashlar::server
