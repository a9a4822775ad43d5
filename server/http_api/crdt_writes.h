// Protects CRDTs from puts over HTTP. Use the function only on the event loop.
//
// The HTTP API has no CRDT operations, so a client that wants to change a counter is likely to write back what it has
// read. That would replace the counter with a plain value, on which every other client's operations then fail.
#pragma once

#include "node/interfaces.h"
#include "server/http_api/api_request.h"

namespace ashlar::server {

/// Fails with invalid_request if the request writes to a CRDT table, and has a value that is an encoded operation or is
/// not declared to be plain. A missing table or permission is left for the node to report.
Result<void> check_crdt_writes(const node::Metadata& metadata, const port::User& user, const ApiRequest& request);

}  // namespace ashlar::server
