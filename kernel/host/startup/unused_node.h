// Lets a node that has never held data start as what it is configured to be (decision 170).
//
// A package starts its node before anybody has configured it, and a machine image may contain such a node. If the
// configuration no longer describes the node, it gets a new identity. Call the functions on the main thread.
#pragma once

#include <functional>
#include <string>

#include "host/startup/plugin_set.h"
#include "host/startup/setup.h"
#include "ledger/ledger.h"
#include "node/first_start.h"

namespace ashlar::host {

/// Whether the node has never had another member, a table of its own or a write, as far as the node metadata and the
/// watermark in the data directory `files` show. The last seconds of a run that has not ended cleanly are unknown.
bool seems_unused(const ledger::State& state, Disk& files);

struct StoredNode {
    ledger::Ledger& ledger;
    Disk& files;
    Disk& engine_files;
    /// Opens the configured engine, and returns whether it has never applied a write.
    std::function<Result<bool>()> is_engine_unused;
};

/// Gives an unused node a new identity if it differs from `wanted`, whose name then defaults to the host name again.
/// Returns a line for the log, which is empty if the node keeps its identity. Call it before node::prepare().
Result<std::string> renew_if_unused(const Setup& setup, PluginSet& plugins, const StoredNode& stored,
                                    node::Identity& wanted, Random& random);

}  // namespace ashlar::host
