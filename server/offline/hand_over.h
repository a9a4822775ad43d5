// Implements `ashlard --give-to`, which transfers a node's files from root to the user that the node runs as. The
// systemd service and the container need it, because only the configuration says where those files are.
#pragma once

#include <sys/types.h>

#include <string>

#include "host/config/config.h"

namespace ashlar::server {

/// Resolves a user name or a numeric user ID. Fails with not_found.
Result<uid_t> user_of(const std::string& name);
/// Creates the data directory if necessary, and makes `user` the owner of everything in it. A symbolic link is followed
/// only at the top, because that user may have planted links below it. Fails with io.
Result<void> give_directory(const std::string& path, uid_t user);
/// Makes `user` the owner of a secret file, such as a TLS key, if only its owner can read it and it lies below
/// `folder`. Files elsewhere are left alone, because other programs may share them. Fails with io.
Result<void> give_secret(const std::string& path, const std::string& folder, uid_t user);
/// Transfers the configured TLS files and the data directory to `user`.
Result<void> hand_over(const host::Config& config, const std::string& user);

}  // namespace ashlar::server
