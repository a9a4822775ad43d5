// Checks whether the configuration fits the node's data: at every start and for --check-config.
//
// Main thread. The errors name the setting and what the data was made with.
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

/// `clients_at`: where clients reach the node, unless listen.advertise says otherwise.
Result<node::Identity> identity(const Setup& setup, const ledger::Ledger& ledger, const std::string& clients_at);

/// A warning if these settings would make a ring of another number of partitions than there is; empty: none. The stored
/// ring counts, so this is no reason to refuse a start.
std::string unused_ring_setting(const Setup& setup, const ledger::Ledger& ledger, const Partitioner& partitioner);

/// A warning if the cluster places its keys with another replicator than this configuration says; empty: none. This
/// node does, too.
std::string unused_replicator(const Setup& setup, const ledger::Ledger& ledger);

/// Fails if the engine has data but the node metadata (`ledger`) is missing. The node would start as a new one and give
/// the others back entries that they deleted long ago. Call it before node::prepare(), which creates a ledger.
Result<void> check_metadata_present(const ledger::Ledger& ledger, node::EngineKeeps keeps, Disk& engine);

/// Fails if the engine's directory is empty although the node has stored data there: its disk may not be mounted.
Result<void> check_engine(const ledger::Ledger& ledger, node::EngineKeeps keeps, Disk& engine);

/// What the ledger in the data directory says, if there is one that can be read. A node may be running there.
std::optional<ledger::State> stored_node(const Config& config);

/// Checks the data directory, if there is one, and changes nothing in it; a node may be running there. Problems of this
/// machine only become `warnings`: the configuration may be meant for another one.
Result<void> check_data(const Setup& setup, PluginSet& plugins, std::vector<std::string>& warnings);

}  // namespace ashlar::host
