// Tells the user of a watch or a follower when the cluster stops responding, and when it is back.
#pragma once

#include "client/patient_channel.h"
#include "connection/session.h"

namespace ashlar::cli::follow {

/// Opens a channel that keeps retrying during outages, until a signal arrives or standard output is closed. It prints
/// each distinct cause of an outage on standard error. Opening fails if no node responds, because the address is then
/// probably wrong.
Result<client::PatientChannel> open_patient_channel(Session& session);

}  // namespace ashlar::cli::follow
