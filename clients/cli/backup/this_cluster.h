// Identifies the connected cluster, so that a command can tell its backups from those of other clusters.
#pragma once

#include <optional>

#include "backup/clusters.h"
#include "connection/session.h"

namespace ashlar::cli::backup {

/// Identifies the connected cluster by asking the nodes in --endpoints, and then those in --admin. If the user gave
/// only --admin, the default client endpoint is not asked, unless `restores` is set: a restore writes its data to that
/// endpoint. Returns nothing if no node answers or the cluster has no ring yet.
std::optional<ThisCluster> this_cluster(Session& session, bool restores = false);

}  // namespace ashlar::cli::backup
