// What the status says of machines that run several nodes. Pure.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "server/status/admin_info.h"

namespace ashlar::host {

/// Fills in what the ring knows of their machines: a node that is down may never have been heard here.
void add_ring_machines(const ledger::Agreed& agreed, std::vector<NodeStatus>& nodes);

/// Machines on which no member is up, each with the names of its members.
std::map<std::string, std::vector<std::string>> machines_down(const std::vector<NodeStatus>& nodes);

/// For each machine on which the ring may put two replicas of a key without knowing it: a warning, and the node that it
/// is about.
std::vector<std::pair<std::string, std::string>> misplaced_nodes(const std::vector<NodeStatus>& nodes);

}  // namespace ashlar::host
