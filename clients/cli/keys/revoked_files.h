// Which of the certificates that a folder has issued are revoked, so that a renewal does not let their holders back in.
#pragma once

#include <string>
#include <vector>

#include "connection/session.h"
#include "keys/key_folder.h"
#include "kit/revocation.h"

namespace ashlar::cli::keys {

/// Notes in the folder which of its certificates these revocations refuse. Does nothing if there is no such folder.
Result<Done> record_revoked(const std::string& directory, const kit::Revocations& revocations);

/// What the folder has issued. If the admin port of a node was named, certificates that were revoked without this
/// folder are marked, too; a remark says so if the node does not answer.
Result<std::vector<IssuedLine>> issued_with_revocations(const KeyFolder& folder, Session& session);

}  // namespace ashlar::cli::keys
