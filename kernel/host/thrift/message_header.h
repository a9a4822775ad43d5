// Reads the header of a Thrift message (protocol, method and sequence ID), and splits a stream into frames.
//
// The functions are pure and never read beyond the given bytes. They accept only framed messages in the strict binary
// or the compact protocol, and so reject HTTP, TLS, and unframed or non-strict clients.
#pragma once

#include <cstdint>
#include <optional>

#include "ashlar/types.h"

namespace ashlar::host {

enum class WireFormat : std::uint8_t { binary, compact };

struct MessageHeader {
    WireFormat format = WireFormat::binary;
    std::uint8_t type = 0;    ///< 1 is a call, 2 a reply, 3 an exception and 4 a oneway call.
    std::int32_t number = 0;  ///< The client's sequence ID, which the reply repeats.
    View method;
    View body;  ///< The bytes after the header.
};

inline constexpr std::uint8_t message_call = 1;
inline constexpr std::size_t method_name_max = 64;
/// The maximum size of a header.
inline constexpr std::size_t header_bytes_max = 12 + method_name_max;

std::optional<MessageHeader> read_head(View payload);

/// The result of looking for a frame at the start of the received bytes.
struct FrameCut {
    enum class State : std::uint8_t { whole, partial, too_long, refused };
    State state = State::partial;
    View payload;                 ///< Set if the frame is whole.
    std::size_t frame_bytes = 0;  ///< The length including the frame header, or 0 if it is not known yet.
};

/// Finds the first frame. A length that no client could send gives `refused`. A length above `payload_max` gives
/// `too_long`, and the caller must check the following bytes to distinguish a large request from an unframed stream.
FrameCut cut_frame(View received, std::size_t payload_max);

}  // namespace ashlar::host
