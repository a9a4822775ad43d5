// What a reply repeats from its call: protocol, sequence id and method.
#pragma once

#include "host/thrift/message_header.h"

namespace ashlar::host {

struct ReplyTo {
    WireFormat format = WireFormat::binary;
    std::int32_t number = 0;
    View method;                     ///< points to a string that is never freed
    bool with_newest_value = false;  ///< The reply to a get has GetResponse.value.
};

inline constexpr std::uint8_t message_reply = 2;
inline constexpr std::uint8_t message_exception = 3;

}  // namespace ashlar::host
