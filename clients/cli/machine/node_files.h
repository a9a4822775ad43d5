// What `ashlar machine setup` writes for each node of a machine, on top of the configuration that they share. Pure.
//
// The first node is the one that the machine has without any of this: it keeps its name, ports, keys and data. What
// identifies a node is never changed once it has data, and settings that people have added to its file stay.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "machine/installed.h"

namespace ashlar::cli::machine {

inline constexpr unsigned nodes_most = 256;

struct WantedMachine {
    unsigned nodes = 0;                    ///< 0: as the hardware suggests, but no fewer than there are
    std::string name;                      ///< empty: as before, or as its first node
    unsigned initial_size = 0;             ///< nodes of the first ring; 0: each of its machines has as many as this
    std::vector<std::string> directories;  ///< for new nodes but the first, in turn; none: below that of the first
};

struct Hardware {
    std::vector<unsigned> processors;  ///< as processors_here()
    std::string host_name;
};

struct NodeFile {
    unsigned number = 0;
    std::string name;
    std::map<std::string, std::string> settings;
    /// In force once it is written.
    const std::string& text(const Installed& installed, const std::string& setting) const;
    /// YAML.
    std::string written() const;
};

struct MachinePlan {
    std::string name;
    std::vector<NodeFile> nodes;
    std::vector<unsigned> removed;  ///< of nodes without data that are no longer wanted
    unsigned initial_size = 0;      ///< they form a first ring of so many; 0: they do not
    bool waits = false;             ///< some nodes will wait for a plan
};

/// A node for about four processors, and at least a GiB for each.
unsigned suggested_nodes(std::size_t processors, std::uint64_t memory_bytes);

Result<MachinePlan> plan_machine(const WantedMachine& wanted, const Installed& installed, const Hardware& hardware,
                                 const std::string& nodes_folder);

/// Of "host:port"; 0: it has none.
unsigned port_of(const std::string& address);
/// Without brackets; empty if it is every address of the machine.
std::string host_of(const std::string& address);

}  // namespace ashlar::cli::machine
