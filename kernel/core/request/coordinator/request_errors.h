// Why a request is refused, where several files say the same.
#pragma once

#include "ashlar/result.h"
#include "request/coordinator/operation.h"

namespace ashlar::request {

inline constexpr View another_write_words =
    "this request_id was already used for a different write to this key: use a new ID for each write";

Error table_dropped();
/// Of a replica that could not be sent the request.
Error not_asked();
/// What the last replica that failed said, or what the others lack: "too few replicas of the key `what`".
Error too_few(const Operation& op, View what);
/// The deadline passed: what was waited for.
Error too_late(const Operation& op);

}  // namespace ashlar::request
