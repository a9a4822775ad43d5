// The fields that requests and responses between nodes share: a reference, and an error.
#pragma once

#include <cstdint>
#include <string>

#include "ashlar/result.h"
#include "ashlar/types.h"

namespace ashlar::wire {

/// Identifies a request, so that its response can be matched. Only the requesting node interprets the value.
struct Ref {
    std::uint64_t value = 0;
    auto operator<=>(const Ref&) const = default;
};

/// The error of a request that failed. The default value means success.
struct Fault {
    std::uint8_t code = 0;  ///< A Code, or 0 for success.
    View detail;
    bool none() const { return code == 0; }
    Error error() const { return fail(static_cast<Code>(code), std::string(detail)); }
    static Fault of(const Error& error) { return Fault{static_cast<std::uint8_t>(error.code), error.detail}; }
};

}  // namespace ashlar::wire
