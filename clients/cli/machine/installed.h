// Reads the configuration of this machine's nodes by running ashlard, because the CLI has no parser for settings.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <string>

#include "common/result.h"

namespace ashlar::cli::machine {

struct SettingInForce {
    std::string text;
    std::int64_t number = 0;  ///< For a size, the number of bytes.
    bool is_default = false;
    bool is_own = false;     ///< The value comes from the node's own file.
    bool is_memory = false;  ///< The setting limits a cache or a buffer.
};

struct InstalledNode {
    std::map<std::string, SettingInForce> settings;
    /// The data directory holds a ring of this cluster, or it cannot be read.
    bool has_data = false;
    std::string stored_name;  ///< If the node has data, its name in the ring.
    pid_t process = 0;        ///< 0 if the node is not running or this user cannot see it.

    /// Returns the setting's value, or an empty string if there is no such setting.
    const std::string& text(const std::string& name) const;
    /// Returns the setting's value if the node's own file sets it, and otherwise an empty string.
    std::string own(const std::string& name) const;
};

struct Installed {
    /// The settings of the shared configuration without any node's own file, and the state of node 1's data directory.
    InstalledNode shared;
    std::map<unsigned, InstalledNode> nodes;  ///< The nodes that have a file, by number.
    std::uint64_t memory_bytes = 0;           ///< The memory of the machine or container.
};

/// Where ashlard and its configuration are.
struct MachineFiles {
    std::string ashlard;
    std::string config;  ///< An absolute path.
    std::string nodes_folder() const;
    std::string file_of(unsigned node) const;
};

Result<Installed> read_installed(const MachineFiles& files);
/// Fails with the error that ashlard would report when starting this node.
Result<Done> check_node(const MachineFiles& files, unsigned node);

}  // namespace ashlar::cli::machine
