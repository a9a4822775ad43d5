// A hand-written codec for get, put, remove and exists in the binary protocol. Its bytes are those of the generated
// code, but it makes no copies: requests become views into the frame, and replies are written into the connection's
// buffer.
//
// The functions are pure. They reject what the generated code rejects: short, negative or oversized lengths, containers
// with more than 1,024 items, nesting deeper than 16, and unknown types. Unknown fields are skipped.
// encode_hot_refusal() works for all methods.
#pragma once

#include "host/thrift/reply_to.h"
#include "host/thrift/request_options.h"
#include "port/request.h"

namespace ashlar::host {

inline constexpr std::int32_t container_max = 1024;
inline constexpr int nesting_max = 16;

bool is_hot(port::Call call);

/// Fills in the call, table, item and options. Returns false if the bytes are not a valid request.
bool decode_hot(port::Call call, View body, port::Request& node_request, RequestOptions& options);

/// These append the encoded reply or error to `out` as a complete frame.
void encode_hot(const ReplyTo& to, const port::Reply& reply, Bytes& out);
void encode_hot_refusal(const ReplyTo& to, const port::Failure& failure, Bytes& out);

}  // namespace ashlar::host
