// Implements `ashlard --give-to`, which transfers a node's files from root to the user that the node runs as. The
// systemd service and the container need it, because only the configuration says where those files are.
#pragma once

#include <sys/types.h>

#include <string>

#include "host/config/config.h"

namespace ashlar::server {

/// Resolves a user name or a numeric user ID. Fails with not_found.
Result<uid_t> user_of(const std::string& name);
/// Makes `user` the owner of the node's own files in a data directory, and of the directory unless it is shared with
/// others. Only `standard`, the default data directory, is created or prepared while it holds no node's data, because
/// any other empty directory, even the target of a link at `standard`, may be a mount point without its volume. A
/// symbolic link is followed only at the top, because that user may have planted links below it. Fails with io.
Result<void> give_directory(const std::string& path, const std::string& standard, uid_t user);
/// Makes `user` the owner of a file if it lies below `folder`, and of the directories between them that belong to the
/// same user as the file, other than root. No link below `folder` is followed. Fails with io.
Result<void> give_file(const std::string& path, const std::string& folder, uid_t user);
/// Makes `user` the owner of a secret file, such as a TLS key, if only its owner can read it and it lies below
/// `folder`. Files elsewhere are left alone, because other programs may share them. Fails with io.
Result<void> give_secret(const std::string& path, const std::string& folder, uid_t user);
/// Transfers the data directory, an audit file in it and the configured TLS files to `user`. If a volume of the data
/// directory is missing, it waits while systemd is starting the service, and otherwise fails with unavailable.
Result<void> hand_over(const host::Config& config, const std::string& user);

}  // namespace ashlar::server
