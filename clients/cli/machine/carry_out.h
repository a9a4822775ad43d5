// Applies a machine's plan: installs the certificates, writes the nodes' configuration files and enables their systemd
// units.
#pragma once

#include <string>
#include <vector>

#include "machine/node_files.h"

namespace ashlar::cli::machine {

/// Fails if another process listens where a new node would.
Result<Done> check_ports_free(const MachinePlan& plan, const Installed& installed);

/// Installs the certificates that nodes lack, by copying them from `folder` or issuing them with the CA there. If
/// `folder` is empty, fails with the commands that would issue them. With `only_looks`, nothing is written.
Result<Done> provide_keys(const MachinePlan& plan, const Installed& installed, const std::string& folder,
                          bool only_looks);

/// Returns the numbers of the nodes whose files differ from the plan.
std::vector<unsigned> changed_nodes(const MachinePlan& plan, const MachineFiles& files);

/// Writes and removes the nodes' files, and lets ashlard check each node. If it rejects one, all files are restored.
Result<Done> write_nodes(const MachinePlan& plan, const Installed& installed, const MachineFiles& files);

/// Whether systemd runs the nodes of this configuration.
bool is_of_service(const MachineFiles& files);
std::string unit_of(unsigned node);
/// Enables the nodes' units at boot, and stops and disables those of removed nodes. Starts no node.
Result<Done> enable_units(const MachinePlan& plan);
/// Returns advice on the overrides that the additional nodes' units need before they can run.
std::vector<std::string> unit_remarks(const MachinePlan& plan, const Installed& installed);

}  // namespace ashlar::cli::machine
