// Tracks which certificates of a CA directory are revoked, so that a renewal does not readmit their holders.
#pragma once

#include <string>
#include <vector>

#include "connection/session.h"
#include "keys/key_folder.h"
#include "kit/revocation.h"

namespace ashlar::cli::keys {

/// Records in the directory which of its certificates these revocations cover. Does nothing if it is not a CA
/// directory.
Result<Done> record_revoked(const std::string& directory, const kit::Revocations& revocations);

/// Returns the certificates that the directory has issued. If the user named an admin port, the cluster's own
/// revocations are marked too, and a remark is printed if the node does not answer.
Result<std::vector<IssuedLine>> issued_with_revocations(const KeyFolder& folder, Session& session);

}  // namespace ashlar::cli::keys
