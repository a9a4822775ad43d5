// A write as one node passes it on to another, and the response. Each conversion names all fields that travel. Pure.
#pragma once

#include <vector>

#include "port/request.h"
#include "request/coordinator/operation.h"
#include "wire/message.h"

namespace ashlar::request {

/// What is the same for every node that is asked. Views into `op`.
wire::ForwardRequest to_message(const Operation& op);
/// The other way round.
void from_message(const wire::ForwardRequest& ask, Operation& op);

wire::ForwardResponse to_message(const port::Reply& reply);
wire::ForwardResponse to_message(const port::Failure& failure);
/// Views into `answer` and `values`, which it replaces.
port::Reply reply_of(const wire::ForwardResponse& answer, std::vector<port::ReplyVersion>& values);
port::Achieved achieved_of(const wire::ForwardResponse& answer);

/// The fault as this node's own refusal, which adds `may_still_land` again.
Error error_of(const wire::ForwardResponse& answer);

}  // namespace ashlar::request
