// The file `placement`, which records the partitioner and the replicators with which a node last ran.
//
// It lies beside the node metadata instead of within it, so that earlier releases can still open the directory. See
// docs/internals/disk.md for the format. The functions block.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "ashlar/disk.h"
#include "ashlar/plugin.h"
#include "host/startup/setup.h"

namespace ashlar::host {

struct RecordedPlugin {
    PluginKind kind{};
    std::string name;
    std::string version;
    std::map<std::string, std::string> settings{};  ///< The values in effect, as written, including the defaults.
};

/// Returns nothing if the file is missing, of a later format, or was written by another node than `node`. Fails if it
/// is damaged or unreadable.
Result<std::vector<RecordedPlugin>> read_placement(Disk& files, NodeId node);

/// Durably records the configured partitioner and every loaded replicator, unless the file is already up to date. All
/// replicators are included, because the cluster may switch to any of them while the node runs.
Result<void> record_placement(Disk& files, NodeId node, const Setup& setup);

}  // namespace ashlar::host
