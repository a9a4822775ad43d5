// Converts a write and its result to and from the messages with which one node forwards the write to another.
#pragma once

#include "port/request.h"
#include "request/coordinator/operation/operation.h"
#include "wire/message.h"

namespace ashlar::request {

/// Fills in the fields that are the same for every receiver. The result has views into `op`.
wire::ForwardRequest to_message(const Operation& op);
/// Copies the fields of a ForwardRequest into `op`.
void from_message(const wire::ForwardRequest& ask, Operation& op);

wire::ForwardResponse to_message(const port::Reply& reply);
wire::ForwardResponse to_message(const port::Failure& failure);
/// Converts a response into a reply, which has views into `answer`.
port::Reply reply_of(const wire::ForwardResponse& answer);
port::Achieved achieved_of(const wire::ForwardResponse& answer);

/// Returns the response's error without the suffix `may_still_land`, which this node's reply appends again.
port::Rejection rejection_of(const wire::ForwardResponse& answer);

}  // namespace ashlar::request
