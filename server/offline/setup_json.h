// The settings in force and what they need, as one JSON object for programs: `ashlar doctor` reads it, so that there is
// one reader of the configuration.
#pragma once

#include <string>

#include "host/security/tls_keys.h"
#include "host/startup/setup.h"

namespace ashlar::host {

/// {"clustered": .., "needs": {"descriptors": .., "memory_bytes": ..}, "certificate": {"name": .., "ends": ..,
/// "remedy": ..}, "settings": {NAME: {"value": .., "number": .., "origin": ..}}}. `number` is in bytes or microseconds
/// where the setting is a size or a time. `certificate`: of the node, which clients refuse so many seconds after
/// 1970, and what to do about that by now; absent without keys. "stored": {"cluster": .., "name": .., "has_ring": ..}
/// is what the data directory belongs to, if a node has run there.
std::string setup_json(const Setup& setup, const TlsKeys* keys, WallTime now);

}  // namespace ashlar::host
