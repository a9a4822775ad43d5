// Provides the bearer token with which a playground's HTTP API can be tried.
#pragma once

#include <string>

#include "output/output.h"
#include "playground/layout.h"

namespace ashlar::cli::play {

/// Creates a token, unless the one from an earlier start is still valid, and adds it and the API's URL to the file
/// `env`. The nodes must be running, with the API enabled.
Result<Done> provide_api_token(const Layout& layout, Output& out);

/// Returns the URL of the first node's API.
std::string api_url(const Layout& layout);
/// Returns a curl command that reads `key`, for a shell that has read the file `env`.
std::string curl_example(const Layout& layout, const std::string& key);

}  // namespace ashlar::cli::play
