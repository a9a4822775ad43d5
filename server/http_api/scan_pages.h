// Ties the `page` of a scan to the scan's bounds. The functions are pure.
//
// The node's page token is only a position, so a client that forgets to repeat its prefix would get keys outside it.
// The HTTP API therefore puts a *scope* before the token: the byte 0x80, with which no token begins, and a hash of the
// prefix and the range.
#pragma once

#include <cstdint>

#include "port/request.h"

namespace ashlar::server {

/// Earlier nodes reject a page that has a scope.
inline constexpr std::uint8_t protocol_of_page_scopes = 18;

Bytes page_scope_of(const port::Request& scan);
/// Removes the scope from the request's page, if it has one. Fails with invalid_request if the page belongs to a scan
/// with other bounds.
Result<void> remove_page_scope(port::Request& scan);

}  // namespace ashlar::server
