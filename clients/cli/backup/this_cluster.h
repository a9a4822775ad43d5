// Identifies the connected cluster, so that a command can tell its backups from those of other clusters.
#pragma once

#include <optional>

#include "backup/clusters.h"
#include "connection/session.h"

namespace ashlar::cli::backup {

/// Asks the nodes in --endpoints, or those in --admin if none of them answers or only --admin was given. With
/// `restores`, --endpoints is always asked first, because the data goes there. Returns nothing if no node answers or
/// the cluster has no ring yet.
std::optional<ThisCluster> this_cluster(Session& session, bool restores = false);

}  // namespace ashlar::cli::backup
