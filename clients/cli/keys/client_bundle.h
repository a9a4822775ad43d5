// The files of a client as one text, which is the value of ASHLAR_TLS_BUNDLE.
#pragma once

#include "keys/key_folder.h"

namespace ashlar::cli::keys {

struct ClientBundle {
    std::string path;   ///< The client's directory.
    std::string until;  ///< The certificate's expiry date.
    std::string text;   ///< The private key, the certificate and the CA certificates as PEM.
};

bool has_client(const KeyFolder& folder, const std::string& name);
/// Fails if the files are unusable, or if the certificate has expired or was revoked from this directory.
Result<ClientBundle> client_bundle(const KeyFolder& folder, const std::string& name);

}  // namespace ashlar::cli::keys
