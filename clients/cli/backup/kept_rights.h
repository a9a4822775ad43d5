// Who may do what, in a backup. A restore sets it only when asked to: a name may be somebody else in another cluster.
#pragma once

#include <map>
#include <string>

#include "backup/manifest.h"
#include "settings/all_rights.h"

namespace ashlar::cli::backup {

/// A table that the cluster's switch has closed is noted as closed itself, so that it comes back closed anywhere.
void keep_rights(const AllRights& rights, Manifest& manifest);
/// `names`: of the tables that were restored, by those that they had. `of_cluster`: also the cluster's own rights.
Result<Done> restore_rights(Session& session, const Manifest& manifest, const std::map<std::string, std::string>& names,
                            bool of_cluster);

}  // namespace ashlar::cli::backup
