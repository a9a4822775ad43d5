// The retention policy, which keeps the latest backups and the newest of each day, week and month. Performs no I/O.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "backup/options.h"

namespace ashlar::cli::backup {

/// Returns the IDs to keep from one cluster's backups. Only days, weeks and months that have a backup are counted. They
/// are in UTC, and weeks begin on Monday.
std::set<std::string> kept(std::vector<std::string> ids, const BackupPrune& rule);
/// Like the above, but also applies the policy separately to `whole`, the backups that lack no writes, so that partial
/// backups never displace complete ones while a node is down for weeks.
std::set<std::string> kept(const std::vector<std::string>& ids, const std::vector<std::string>& whole,
                           const BackupPrune& rule);

}  // namespace ashlar::cli::backup
