// Credentials in an environment variable, for platforms that have no secret files. docs/tls.md describes the format.
#pragma once

#include <string_view>

#include "host/security/credentials.h"

namespace ashlar::client {

inline constexpr const char* bundle_variable = "ASHLAR_TLS_BUNDLE";

/// The value of the variable. It is empty if the variable is unset or blank.
std::string_view bundle_in_environment();

/// Reads a private key, its certificate and the CA certificates, in any order, from PEM text or its base64 encoding.
/// An error describes the flaw without any part of the text.
Result<host::Credentials> read_bundle(std::string_view text);

}  // namespace ashlar::client
