// Records permissions, revocations and table settings in a backup, and applies them during a restore.
//
// A restore sets permissions only on request, because a user name may belong to somebody else in another cluster.
#pragma once

#include "backup/manifest.h"
#include "backup/settings_plan.h"
#include "backup/store.h"
#include "settings/all_rights.h"

namespace ashlar::cli::backup {

/// Records the permissions in the manifest. If a cluster setting restricts all tables, each table is recorded as
/// restricted, so that it is restored that way.
void keep_rights(const AllRights& rights, Manifest& manifest);

/// Returns the certificate revocations of this backup together with those of its cluster's newest backup. Restoring
/// older data must not readmit a certificate that was revoked after that data was backed up.
Result<kit::Names> revocations_for(Store& store, const Manifest& manifest);

/// Fills in the cluster's settings and the identity of the user who runs the restore.
Result<Done> look_at_access(Session& session, const Manifest& manifest, Destination& destination);

/// Applies the planned changes that belong to `step`. It does not create tables; RestoredTable does.
Result<Done> apply_step(Session& session, const SettingsPlan& plan, SettingChange::Step step);

}  // namespace ashlar::cli::backup
