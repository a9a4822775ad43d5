// Checks that the configuration matches the node's data, at every start and for --check-config.
//
// The errors name the setting and the value with which the data was created. Call the functions on the main thread.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "ashlar/partitioner.h"
#include "host/startup/plugin_set.h"
#include "host/startup/setup.h"
#include "ledger/ledger.h"
#include "node/first_start.h"

namespace ashlar::host {

/// Returns node.name, or else the machine's host name.
Result<std::string> name_of_new_node(const Config& config);

/// Builds the node's identity from the configuration. `clients_at` is the bound client address, which listen.advertise
/// may override.
Result<node::Identity> identity(const Setup& setup, const ledger::Ledger& ledger, const std::string& clients_at);

/// Returns a warning if the settings would give a different number of partitions than the ring has, or else an empty
/// string. The stored ring takes precedence, so this does not prevent a start.
std::string unused_ring_setting(const Setup& setup, const ledger::Ledger& ledger, const Partitioner& partitioner);

/// Returns a warning if the cluster uses a different replicator than the configuration names, or else an empty string.
/// The node then uses the cluster's replicator.
std::string unused_replicator(const Setup& setup, const ledger::Ledger& ledger);

/// Whether a name in engine/ belongs to the engine, unlike the node's watermark and the lost+found of a new disk.
bool is_file_of_engine(const std::string& name);

/// Fails if the engine has data but the node metadata (`ledger`) is missing. The node would otherwise start as a new
/// one and resurrect data that was deleted long ago. Call it before node::prepare(), which creates the metadata.
Result<void> check_metadata_present(const ledger::Ledger& ledger, node::EngineKeeps keeps, Disk& engine);

/// Fails if the engine's directory is empty although the node has stored data there: its disk may not be mounted.
Result<void> check_engine(const ledger::Ledger& ledger, node::EngineKeeps keeps, Disk& engine);

struct StoredIdentity {
    std::string cluster;
    std::string name;
    bool has_ring = false;  ///< The ring of an unused node does not count, because a new configuration discards it.
};

/// Reads the node metadata from the data directory, if it is readable. This is safe while a node is running there.
std::optional<StoredIdentity> stored_node(const Config& config);

/// Checks the data directory, if it exists, without changing it, so a node may be running there. Problems that are
/// specific to this machine only become `warnings`, because the configuration may be meant for another machine.
Result<void> check_data(const Setup& setup, PluginSet& plugins, std::vector<std::string>& warnings);

}  // namespace ashlar::host
