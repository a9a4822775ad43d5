// Identifies the connected cluster, so that a command can tell its backups from those of other clusters.
#pragma once

#include <optional>

#include "backup/clusters.h"
#include "connection/session.h"

namespace ashlar::cli::backup {

/// Identifies the connected cluster. Asks the nodes in --endpoints first, and then those in --admin. If only --admin
/// was given, --endpoints is skipped, except for a restore (`restores`), whose data goes there. Returns nothing if no
/// node answers or the cluster has no ring yet.
std::optional<ThisCluster> this_cluster(Session& session, bool restores = false);

}  // namespace ashlar::cli::backup
