// Plans the files that `ashlar machine setup` writes for each node, on top of the shared configuration. Performs no
// I/O.
//
// The first node is the one that the machine would run without this setup, and keeps its name, ports, certificate and
// data. A node's identity never changes once it has data, and settings that the operator has added to its file are
// kept.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "machine/installed.h"

namespace ashlar::cli::machine {

inline constexpr unsigned nodes_most = 256;

struct WantedMachine {
    unsigned nodes = 0;  ///< If 0, a number is chosen to suit the hardware, but never fewer than are already set up.
    std::string name;    ///< The machine's name. If empty, its current name or else its first node's name.
    /// The number of nodes that form the first ring. If 0, every machine is assumed to run as many nodes as this one.
    unsigned initial_size = 0;
    /// The parent directories for the data of new nodes after the first, used in turn. The default is the first node's
    /// data directory.
    std::vector<std::string> directories;
};

struct Hardware {
    std::vector<unsigned> processors;  ///< In the order of processors_here().
    std::string host_name;
};

struct NodeFile {
    unsigned number = 0;
    std::string name;
    std::map<std::string, std::string> settings;
    /// Returns the value that the setting will have once this file is written.
    const std::string& text(const Installed& installed, const std::string& setting) const;
    /// Returns the file's content as YAML.
    std::string written() const;
};

struct MachinePlan {
    std::string name;
    std::vector<NodeFile> nodes;
    std::vector<unsigned> removed;  ///< The numbers of the nodes to remove, which have no data.
    unsigned initial_size = 0;      ///< The size of the first ring that the nodes will form, or 0 if they form none.
    bool waits = false;             ///< Some nodes will wait to be added by `ashlar cluster plan`.
};

/// Suggests one node for about four CPUs, with at least 1 GiB of memory each.
unsigned suggested_nodes(std::size_t processors, std::uint64_t memory_bytes);

Result<MachinePlan> plan_machine(const WantedMachine& wanted, const Installed& installed, const Hardware& hardware,
                                 const std::string& nodes_folder);

/// Returns the port of "host:port", or 0 if there is none.
unsigned port_of(const std::string& address);
/// Returns the host of "host:port" without brackets, or an empty string for a wildcard address.
std::string host_of(const std::string& address);

}  // namespace ashlar::cli::machine
