// Tells the user of a watch or a follower when the cluster stops responding, and when it is back.
#pragma once

#include "client/patient_channel.h"
#include "connection/session.h"

namespace ashlar::cli::follow {

/// Returns a channel that is cancelled by a signal or by a closed output, and reports each reason of an outage once on
/// standard error. Fails if no node responds now, because the address is then more likely to be wrong than the cluster
/// to be down.
Result<client::PatientChannel> open_patient_channel(Session& session);

}  // namespace ashlar::cli::follow
