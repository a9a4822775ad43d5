// Keeps pages of other sites from the console: a page that an operator visits can send requests to this machine. Pure.
//
// DNS rebinding gives such a page the origin of this node under a name of its own, so only known names are answered. A
// form of another site cannot send JSON, and its scripts may not without the permission of CORS headers, which nobody
// sends here. Requests without a browser's headers, as curl sends them, pass.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/http/http_message.h"

namespace ashlar::host {

/// `names`: by which the node may be called, beside IP addresses and localhost. Nothing: the request may go on.
std::optional<HttpResponse> refusal_of(const HttpRequest& request, const std::vector<std::string>& names);

/// With the headers that keep a browser from loading anything else beside it.
void harden(HttpResponse& response);

/// ASCII letters alone, as host names are compared.
std::string lowered(View text);

}  // namespace ashlar::host
