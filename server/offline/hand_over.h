// Gives a node's files to the user that it runs as, before it gives up the rights of root: for the service and the
// container, which know the user, while the settings name the files.
#pragma once

#include <sys/types.h>

#include <string>

#include "host/config/config.h"

namespace ashlar::host {

/// The name of a user, or a number. Fails with not_found.
Result<uid_t> user_of(const std::string& name);
/// Makes the data directory, and gives `user` all that is in it. A link is followed only at the top, since what is
/// below may have been laid by that user. Fails with io.
Result<void> give_directory(const std::string& path, uid_t user);
/// Gives a file to `user` if nobody but its owner may read it, and it lies below `folder`: keys elsewhere may be those
/// of other programs, too. Fails with io.
Result<void> give_secret(const std::string& path, const std::string& folder, uid_t user);
/// Both, for what the settings name.
Result<void> hand_over(const Config& config, const std::string& user);

}  // namespace ashlar::host
