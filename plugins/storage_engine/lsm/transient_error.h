// Recognises temporary disk errors, after which nothing has changed and the same call may succeed later.
#pragma once

#include "ashlar/result.h"

namespace ashlar::lsm {

/// Whether the call lacked disk space, a file descriptor or memory, or the directory has been moved.
inline bool is_transient(const Error& error) {
    return error.code == Code::no_space || error.code == Code::overloaded || error.code == Code::unavailable;
}

}  // namespace ashlar::lsm
