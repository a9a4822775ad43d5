// Describes the effective settings and their resource requirements as one JSON object. `ashlar doctor` reads it, so
// that it needs no configuration parser of its own.
#pragma once

#include <string>

#include "host/security/tls_keys.h"
#include "host/startup/setup.h"

namespace ashlar::server {

/// Returns {"clustered": .., "needs": {"descriptors": .., "memory_bytes": ..}, "certificate": {"name": .., "ends": ..,
/// "remedy": ..}, "stored": {"cluster": .., "name": .., "has_ring": ..}, "settings": {NAME: {"value": .., "number": ..,
/// "origin": ..}}}. `number` is in bytes or microseconds for a size or a duration. `certificate` is present only with
/// TLS; `ends` is the Unix time from which clients reject the node, and `remedy` is set once renewal is due. `stored`
/// identifies the data directory, and is present only if a node has run there.
std::string setup_json(const host::Setup& setup, const host::TlsKeys* keys, WallTime now);

}  // namespace ashlar::server
