// Finds and reads the files that the configuration section `security` names: the node's private key, its certificate
// and the CA certificates.
//
// A name without a slash refers to a systemd credential (LoadCredential=). A private key that other users can read is
// rejected, by the same rule as in PostgreSQL. Every error names the setting, the file and the remedy. The functions
// may run on any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "ashlar/result.h"
#include "host/config/config.h"
#include "host/security/tls_keys.h"

namespace ashlar::host {

enum class KeyUse : std::uint8_t {
    serve,
    check,  ///< The files are only validated, possibly by another user, such as root or systemd's reload command.
};

/// Loads the node's credentials, or returns a null pointer in mode `off`. Fails with invalid_request. With
/// KeyUse::check, fails with not_found if a file is a systemd credential that only the service can read.
Result<std::shared_ptr<const TlsKeys>> read_keys(const Config& config, KeyUse use = KeyUse::serve);

/// Rejects a bundle that `ashlar cert` issued for another cluster or node, and a certificate from an external CA that
/// other nodes would not accept. `node` is this node's name, or empty if the name is not known yet.
Result<void> check_owner(const Config& config, const TlsKeys& keys, const std::string& node);
/// Returns a warning if the certificate is usable but unsuitable for connections between nodes, or else an empty
/// string.
std::string owner_note(const Config& config, const TlsKeys& keys);

}  // namespace ashlar::host
