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

/// Returns the name of an ERROR_* in lower case, such as "timed_out".
std::string error_name(std::int32_t code);

/// Derives the reason that a node before 0.16.0 does not send. This is the only function that knows the wording of a
/// node's messages. With the code 0, `text` is a sentence from a response of the admin API, and the result may be the
/// name of the field that newer nodes set instead: "only_in_memory", "removed" or "down".
std::string reason_of_older_node(std::int32_t code, std::string_view text, bool may_have_landed = false);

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
    /// Fills in `refusal.reason` if the node has sent none.
    explicit Fault(const thrift::StoreError& error);

    /// Extends the message that what() returns.
    void append(const std::string& text) { runtime_error::operator=(runtime_error(what() + text)); }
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

/// Returns the fault of one item of a multi_get or a multi_put.
template <class Item>
Fault fault_of_item(const Item& item) {
    thrift::StoreError out;
    out.error_code = item.error_code;
    out.detail = item.detail;
    out.reason = item.reason;
    out.retry_safe = item.retry_safe;
    if (item.__isset.retry_after_ms) out.__set_retry_after_ms(item.retry_after_ms);
    if constexpr (requires { item.may_have_landed; }) out.may_have_landed = item.may_have_landed;
    return Fault(out);
}

}  // namespace ashlar::client
