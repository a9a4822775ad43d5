// Converts an error to the error_code and the reason of the Thrift exception (ERROR_* and REASON_* in ashlar.thrift).
#pragma once

#include <cstdint>

#include "port/request.h"

namespace ashlar::host {

constexpr std::int32_t error_code_of(Code code) {
    switch (code) {
        case Code::invalid_request:
            return 1;
        case Code::unavailable:
            return 2;
        case Code::timed_out:
            return 3;
        case Code::overloaded:
            return 4;
        case Code::not_authorized:
            return 5;
        case Code::no_space:
            return 6;
        case Code::io:
            return 7;
        case Code::corrupt:
            return 8;
        case Code::conflict:
            return 9;
        case Code::unsupported:
            return 10;
        case Code::not_found:
            return 11;
        case Code::closed:
            return 12;
    }
    return 7;
}

/// Returns an empty string if the error comes from an older node, which has given no reason.
inline View reason_of(const port::Rejection& rejection) {
    constexpr View code_names[] = {"invalid_request", "unavailable", "timed_out", "overloaded",
                                   "not_authorized",  "no_space",    "io",        "corrupt",
                                   "conflict",        "unsupported", "not_found", "closed"};
    return rejection.reason == wire::Reason::general ? code_names[error_code_of(rejection.error.code) - 1]
                                                     : wire::name_of(rejection.reason);
}

}  // namespace ashlar::host
