// Permissions, revocations and table settings on their way into a backup and back into a cluster.
//
// A restore sets permissions only on request, because a name may belong to somebody else in another cluster.
#pragma once

#include "backup/manifest.h"
#include "backup/settings_plan.h"
#include "backup/store.h"
#include "settings/all_rights.h"

namespace ashlar::cli::backup {

/// A table that a setting of the cluster restricts is recorded as restricted itself, so that it comes back that way.
void keep_rights(const AllRights& rights, Manifest& manifest);

/// The revocations of this backup and of the newest backup of its cluster: going back to older data must not readmit
/// a certificate that was revoked in between.
Result<kit::Names> revocations_for(Store& store, const Manifest& manifest);

/// Fills in the cluster's settings and the user.
Result<Done> look_at_access(Session& session, const Manifest& manifest, Destination& destination);

/// Makes the changes of one step. Tables are created elsewhere.
Result<Done> apply_step(Session& session, const SettingsPlan& plan, SettingChange::Step step);

}  // namespace ashlar::cli::backup
