// Encodes the node's replies and failures as responses of the HTTP API. The functions are pure, and openapi.json
// describes what they produce.
#pragma once

#include "port/request.h"
#include "server/http/http_message.h"

namespace ashlar::server {

inline constexpr const char* json_content_type = "application/json";

/// What a response needs to know about its request.
struct ApiAsked {
    Bytes key;  ///< The key of a get.
    bool keys_only = false;
    /// The request is a write with a request ID, so that resending it cannot apply it twice.
    bool is_idempotent = false;
    bool wants_base64 = false;
    Bytes page_scope{};  ///< Precedes the node's page token (scan_pages.h).
};
ApiAsked api_asked_of(const port::Request& request);

/// A condition that was not met is an error with status 409. `expected_bytes` is the memory to reserve for the body.
HttpResponse api_reply(const port::Reply& reply, const ApiAsked& asked, std::size_t expected_bytes = 0);
HttpResponse api_failure(const port::Failure& failure, const ApiAsked& asked = {});
/// Builds the error for a request that was rejected before it reached the node. The status determines the code.
HttpResponse api_rejection(unsigned status, View message);
/// Builds the error with status 401 and its challenge.
HttpResponse api_unauthenticated(View message, bool has_token = true);

}  // namespace ashlar::server
