// Warns in `ashlar status` before a user is left without a valid token.
#pragma once

#include <string>
#include <vector>

#include "kit/cluster_settings.h"

namespace ashlar::server {

/// Returns a warning for each user whose last token expires within 30 days, or has expired in the last 7 days. Revoked
/// tokens are ignored. The earliest expiry comes first, and all users after the first few share one warning.
std::vector<std::string> token_expiry_warnings(const kit::ClusterSettings& settings, WallTime now);

}  // namespace ashlar::server
