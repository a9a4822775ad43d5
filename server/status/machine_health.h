// Helpers for the status of machines that run several nodes. The functions are pure.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "server/status/admin_info.h"

namespace ashlar::server {

/// Fills in each node's machine from the ring. Gossip is not enough, because it has no entry for a member that has been
/// down since this node started.
void add_ring_machines(const ledger::Agreed& agreed, std::vector<NodeStatus>& nodes);

/// Returns the machines on which no member is up, each with the names of its members.
std::map<std::string, std::vector<std::string>> machines_down(const std::vector<NodeStatus>& nodes);

/// Finds the machines whose nodes are not recorded in the ring as sharing a machine. The ring may place two replicas of
/// a key on such a machine. Returns a warning for each machine, with the name of one of its nodes.
std::vector<std::pair<std::string, std::string>> misplaced_nodes(const std::vector<NodeStatus>& nodes);

}  // namespace ashlar::server
