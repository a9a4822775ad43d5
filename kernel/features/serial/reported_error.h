// Chooses the error that a request reports if several replicas or leaders have failed it.
#pragma once

#include "ashlar/result.h"

namespace ashlar::serial {

/// Replaces `reported` with the later error, except that an unavailable replica does not hide an overloaded one. A
/// serial table tolerates the former, so the client's remedy is to slow down.
inline void note_error(Error& reported, const Error& later) {
    const bool is_overloaded = !reported.detail.empty() && reported.code == Code::overloaded;
    if (!is_overloaded || later.code != Code::unavailable) reported = later;
}

}  // namespace ashlar::serial
