// Why one attempt of a call failed. Applications never see this exception: the public calls translate it.
#pragma once

#include <stdexcept>

#include "ashlar_constants.h"
#include "client/endpoint.h"

namespace ashlar::client {

inline const auto& api = thrift::g_ashlar_constants;

/// Whether a request that got this ERROR_* may succeed later or on another node.
inline bool is_transient(std::int32_t code) {
    return code == api.ERROR_OVERLOADED || code == api.ERROR_TIMED_OUT || code == api.ERROR_UNAVAILABLE ||
           code == api.ERROR_CLOSED;
}

/// Whether this ERROR_* is about the disk of a node, which may be repaired, or which another node can avoid.
inline bool is_disk_error(std::int32_t code) {
    return code == api.ERROR_NO_SPACE || code == api.ERROR_IO || code == api.ERROR_CORRUPT;
}

struct Fault : std::runtime_error {
    enum class Kind : std::uint8_t {
        refused,       ///< The node answered with `refusal`.
        unknown_call,  ///< The node does not have this call.
        failed,        ///< The node's Thrift layer reported an error.
        empty,         ///< The response has no status.
        unreachable,   ///< Nothing was sent. After this kind and those below it, there is no open connection.
        timed_out,
        lost,
        garbled,  ///< The response is not in Ashlar's protocol, or belongs to another call.
    };

    Fault(Kind why, const std::string& text) : runtime_error(text), kind(why) {}
    explicit Fault(const thrift::StoreError& error)
        : runtime_error(error.detail), kind(Kind::refused), refusal(error) {}

    bool is_unanswered() const { return kind >= Kind::unreachable; }
    bool is_transient() const { return is_unanswered() || client::is_transient(refusal.error_code); }
    /// If the request was a write: whether it may have been applied, or may still be.
    bool may_have_landed() const {
        if (kind != Kind::refused) return kind != Kind::unreachable && kind != Kind::unknown_call;
        return refusal.may_have_landed || (refusal.error_code == api.ERROR_TIMED_OUT && !refusal.retry_safe);
    }

    Kind kind;
    thrift::StoreError refusal;
    Endpoint node;
    bool fails_over = false;  ///< The connection broke, and another node is worth trying.
};

}  // namespace ashlar::client
