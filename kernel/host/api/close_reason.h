// Why a client's or an operator's connection ends. Each reason is a counter: front_NAME_closed_REASON.
#pragma once

#include <array>
#include <cstdint>

namespace ashlar::host {

enum class CloseReason : std::uint8_t {
    by_peer,
    shutdown,
    idle,
    made_room,  ///< it was idle longest when a new connection needed its place
    malformed,
    error,
    buffers_full,
    handshake_timeout,
    frame_timeout,
    reply_timeout,
    tls_failed,  ///< in the handshake or later
    refused,     ///< the client is not served on this port, and was told why
};

/// In the order of CloseReason.
inline constexpr std::array close_reason_names{"by_peer",       "shutdown",      "idle",         "made_room",
                                               "malformed",     "error",         "buffers_full", "handshake_timeout",
                                               "frame_timeout", "reply_timeout", "tls_failed",   "refused"};
static_assert(close_reason_names.size() == static_cast<std::size_t>(CloseReason::refused) + 1);

constexpr const char* name_of(CloseReason reason) {
    return close_reason_names[static_cast<std::size_t>(reason)];
}

/// Common reasons are not logged, nor those that were logged in more words.
constexpr bool is_usual(CloseReason reason) {
    return reason == CloseReason::by_peer || reason == CloseReason::shutdown || reason == CloseReason::idle ||
           reason == CloseReason::tls_failed || reason == CloseReason::refused;
}

}  // namespace ashlar::host
