// The reasons for closing a client or admin connection. Each has a counter named front_NAME_closed_REASON.
#pragma once

#include <array>
#include <cstdint>

namespace ashlar::host {

enum class CloseReason : std::uint8_t {
    by_peer,
    shutdown,
    idle,
    made_room,  ///< The connection had been idle longest, and was evicted for a new one.
    malformed,
    error,
    buffers_full,
    handshake_timeout,
    frame_timeout,
    reply_timeout,
    tls_failed,  ///< TLS failed, during or after the handshake.
    refused,     ///< The client was rejected and has been sent the reason.
};

/// The names are in the order of CloseReason.
inline constexpr std::array close_reason_names{"by_peer",       "shutdown",      "idle",         "made_room",
                                               "malformed",     "error",         "buffers_full", "handshake_timeout",
                                               "frame_timeout", "reply_timeout", "tls_failed",   "refused"};
static_assert(close_reason_names.size() == static_cast<std::size_t>(CloseReason::refused) + 1);

constexpr const char* name_of(CloseReason reason) {
    return close_reason_names[static_cast<std::size_t>(reason)];
}

/// Whether closing for this reason needs no log line, because it is routine or has already been logged in detail.
constexpr bool is_usual(CloseReason reason) {
    return reason == CloseReason::by_peer || reason == CloseReason::shutdown || reason == CloseReason::idle ||
           reason == CloseReason::tls_failed || reason == CloseReason::refused;
}

}  // namespace ashlar::host
