// The stable reasons by which programs tell errors apart. The REASON_* constants in ashlar.thrift describe them.
//
// A reason travels beside an Error instead of inside it, because Error is part of the plugins' binary interface.
#pragma once

#include <array>
#include <cstdint>

#include "ashlar/types.h"

namespace ashlar::wire {

/// Nodes exchange these numbers, so a new reason is added at the end.
enum class Reason : std::uint8_t {
    unknown,  ///< The error comes from a node that sends no reasons.
    general,  ///< The error's code says everything.
    entry_too_large,
    request_too_large,
    too_many_siblings,
    siblings_too_large,
    already_expired,
    invalid_context,
    blind_put,
    read_only,
    mirror_target,
    not_crdt_table,
    quorum_required,
    request_id_reused,
    request_id_too_old,
    request_id_ahead,
    outcome_unknown,
    rate_limited,
    response_too_large,
    revoked,
    permission_denied,
    quota_exceeded,
    mirror_fenced,
    not_serial_table,
    touch_unsupported,
};

/// Returns the name of a specific reason, or an empty string for `unknown` and `general`.
inline View name_of(Reason reason) {
    constexpr std::array<View, 25> names{"",
                                         "",
                                         "entry_too_large",
                                         "request_too_large",
                                         "too_many_siblings",
                                         "siblings_too_large",
                                         "already_expired",
                                         "invalid_context",
                                         "blind_put",
                                         "read_only",
                                         "mirror_target",
                                         "not_crdt_table",
                                         "quorum_required",
                                         "request_id_reused",
                                         "request_id_too_old",
                                         "request_id_ahead",
                                         "outcome_unknown",
                                         "rate_limited",
                                         "response_too_large",
                                         "revoked",
                                         "permission_denied",
                                         "quota_exceeded",
                                         "mirror_fenced",
                                         "not_serial_table",
                                         "touch_unsupported"};
    static_assert(!names.back().empty() && names.size() == static_cast<std::size_t>(Reason::touch_unsupported) + 1);
    return names[static_cast<std::size_t>(reason)];
}

}  // namespace ashlar::wire
