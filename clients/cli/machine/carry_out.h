// Brings a machine to what was planned for it: keys, the files of its nodes, and their units of systemd.
#pragma once

#include <string>
#include <vector>

#include "machine/node_files.h"

namespace ashlar::cli::machine {

/// Fails if another process listens where a new node would.
Result<Done> check_ports_free(const MachinePlan& plan, const Installed& installed);

/// Puts the keys in place that nodes lack: copies of those in `folder`, or new ones of the authority there. Without a
/// folder it fails with the commands that make them. `only_looks`: nothing is written.
Result<Done> provide_keys(const MachinePlan& plan, const Installed& installed, const std::string& folder,
                          bool only_looks);

/// Numbers of the nodes whose files differ from the plan.
std::vector<unsigned> changed_nodes(const MachinePlan& plan, const MachineFiles& files);

/// Writes and removes files, and has ashlard check each node. If it refuses one, all files are as they were.
Result<Done> write_nodes(const MachinePlan& plan, const Installed& installed, const MachineFiles& files);

/// Whether systemd runs the nodes of this configuration.
bool is_of_service(const MachineFiles& files);
std::string unit_of(unsigned node);
/// Lets the nodes start with the machine, and stops those that were removed. It starts none.
Result<Done> enable_units(const MachinePlan& plan);
/// What the units of the further nodes must be told before they can run; empty: nothing.
std::vector<std::string> unit_remarks(const MachinePlan& plan, const Installed& installed);

}  // namespace ashlar::cli::machine
