// Protects the console from other websites, since any page that an operator visits can send requests to this machine.
// The functions are pure.
//
// DNS rebinding would give such a page access under its own host name, so only known host names are served. A
// cross-site form cannot send JSON, and cross-site scripts would need CORS headers, which the console never sends.
// Requests without a browser's headers, such as those from curl, are allowed.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/http/http_message.h"

namespace ashlar::server {

/// Returns the response that rejects the request, or nothing if the request is allowed. `names` are the accepted host
/// names, in addition to IP addresses and localhost.
std::optional<HttpResponse> refusal_of(const HttpRequest& request, const std::vector<std::string>& names);

/// Adds the security headers, including a content security policy that allows only the console's own resources.
void harden(HttpResponse& response);

/// Converts ASCII letters to lower case, for comparing host names.
std::string lowered(View text);

}  // namespace ashlar::server
