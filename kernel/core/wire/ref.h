// The fields that requests and responses between nodes share: a reference, and an error.
#pragma once

#include <cstdint>
#include <string>

#include "ashlar/result.h"
#include "ashlar/types.h"
#include "wire/reason.h"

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
    Reason reason = Reason::general;  ///< Since protocol 18.
    bool none() const { return code == 0; }
    Error error() const { return fail(static_cast<Code>(code), std::string(detail)); }
    static Fault of(const Error& error, Reason reason = Reason::general) {
        return Fault{static_cast<std::uint8_t>(error.code), error.detail, reason};
    }
};

inline constexpr Fault request_id_reused{
    static_cast<std::uint8_t>(Code::invalid_request),
    "this request_id was already used for a different write to this key: use a new ID for each write",
    Reason::request_id_reused};

}  // namespace ashlar::wire
