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

constexpr const char* name_of(CloseReason reason) {
    switch (reason) {
        case CloseReason::by_peer:
            return "by_peer";
        case CloseReason::shutdown:
            return "shutdown";
        case CloseReason::idle:
            return "idle";
        case CloseReason::made_room:
            return "made_room";
        case CloseReason::malformed:
            return "malformed";
        case CloseReason::error:
            return "error";
        case CloseReason::buffers_full:
            return "buffers_full";
        case CloseReason::handshake_timeout:
            return "handshake_timeout";
        case CloseReason::frame_timeout:
            return "frame_timeout";
        case CloseReason::reply_timeout:
            return "reply_timeout";
        case CloseReason::tls_failed:
            return "tls_failed";
        case CloseReason::refused:
            return "refused";
    }
    return "error";
}

inline constexpr std::array all_close_reasons{
    CloseReason::by_peer,       CloseReason::shutdown,      CloseReason::idle,         CloseReason::made_room,
    CloseReason::malformed,     CloseReason::error,         CloseReason::buffers_full, CloseReason::handshake_timeout,
    CloseReason::frame_timeout, CloseReason::reply_timeout, CloseReason::tls_failed,   CloseReason::refused,
};

/// Common reasons are not logged, nor those that were logged in more words.
constexpr bool is_usual(CloseReason reason) {
    return reason == CloseReason::by_peer || reason == CloseReason::shutdown || reason == CloseReason::idle ||
           reason == CloseReason::tls_failed || reason == CloseReason::refused;
}

}  // namespace ashlar::host
