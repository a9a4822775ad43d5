// The nodes that are set up on this machine, as ashlard reads them: the command has no reader of its own for settings.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <string>

#include "common/result.h"

namespace ashlar::cli::machine {

struct SettingInForce {
    std::string text;
    std::int64_t number = 0;  ///< of a size, in bytes
    bool is_default = false;
    bool is_own = false;     ///< it stands in the file of this node
    bool is_memory = false;  ///< it limits a cache or a buffer
};

struct InstalledNode {
    std::map<std::string, SettingInForce> settings;
    /// Its data directory belongs to a ring of this cluster, or to something that cannot be read.
    bool has_data = false;
    std::string stored_name;  ///< with data: as the ring knows it
    pid_t process = 0;        ///< 0: it does not run, or only root can tell

    /// Empty: there is no such setting.
    const std::string& text(const std::string& name) const;
    /// Empty: its own file does not say.
    std::string own(const std::string& name) const;
};

struct Installed {
    InstalledNode shared;                     ///< the configuration without any file of a node; its data is the first's
    std::map<unsigned, InstalledNode> nodes;  ///< those with a file, by number
    std::uint64_t memory_bytes = 0;           ///< of the machine, or of this container
};

/// Where ashlard and its configuration are.
struct MachineFiles {
    std::string ashlard;
    std::string config;  ///< absolute
    std::string nodes_folder() const;
    std::string file_of(unsigned node) const;
};

Result<Installed> read_installed(const MachineFiles& files);
/// Fails with what ashlard would refuse at the start of this node.
Result<Done> check_node(const MachineFiles& files, unsigned node);

}  // namespace ashlar::cli::machine
