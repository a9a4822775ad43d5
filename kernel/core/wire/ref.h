// What requests and responses between nodes have in common: the name of a question, and why it was not done.
#pragma once

#include <cstdint>
#include <string>

#include "ashlar/result.h"
#include "ashlar/types.h"

namespace ashlar::wire {

/// Names a question; means something to the asker only.
struct Ref {
    std::uint64_t value = 0;
    auto operator<=>(const Ref&) const = default;
};

/// Why an ask was not done. Default: it was done.
struct Fault {
    std::uint8_t code = 0;  ///< 0: none; else a Code
    View detail;
    bool none() const { return code == 0; }
    Error error() const { return fail(static_cast<Code>(code), std::string(detail)); }
    static Fault of(const Error& error) { return Fault{static_cast<std::uint8_t>(error.code), error.detail}; }
};

}  // namespace ashlar::wire
