#include "client/fault.h"

#include <array>
#include <tuple>

#include "ashlar/client.h"

namespace ashlar::client {

std::string error_name(std::int32_t code) {
    static constexpr std::array names{"unknown",        "invalid_request", "unavailable", "timed_out", "overloaded",
                                      "not_authorized", "no_space",        "io",          "corrupt",   "conflict",
                                      "unsupported",    "not_found",       "closed"};
    return names.at(code > 0 && code < std::ssize(names) ? static_cast<std::size_t>(code) : 0);
}

std::string reason_of_older_node(std::int32_t code, std::string_view text, bool may_have_landed) {
    if (code == api.ERROR_INVALID_REQUEST && may_have_landed) return api.REASON_OUTCOME_UNKNOWN;
    // The first match counts.
    const std::tuple<std::int32_t, std::string_view, std::string_view> phrases[] = {
        {api.ERROR_INVALID_REQUEST, "limits.siblings_refuse", api.REASON_TOO_MANY_SIBLINGS},
        {api.ERROR_INVALID_REQUEST, "blind puts", api.REASON_BLIND_PUT},
        {api.ERROR_INVALID_REQUEST, " siblings", api.REASON_SIBLINGS_TOO_LARGE},
        {api.ERROR_INVALID_REQUEST, "limits.entry_bytes", api.REASON_ENTRY_TOO_LARGE},
        {api.ERROR_INVALID_REQUEST, "expires_us", api.REASON_ALREADY_EXPIRED},
        {api.ERROR_INVALID_REQUEST, "every request needs a majority", api.REASON_QUORUM_REQUIRED},
        {api.ERROR_INVALID_REQUEST, "with a new", api.REASON_REQUEST_ID_TOO_OLD},
        {api.ERROR_INVALID_REQUEST, " stores plain values", api.REASON_NOT_CRDT_TABLE},
        {api.ERROR_OVERLOADED, " rate limit", api.REASON_RATE_LIMITED},
        {api.ERROR_NOT_AUTHORIZED, " been revoked", api.REASON_REVOKED},
        {0, "only in memory", "only_in_memory"},
        {0, "has been removed from the cluster", "removed"},
        {0, "is down", "down"},
    };
    for (const auto& [with_code, phrase, reason] : phrases)
        if (code == with_code && text.find(phrase) != std::string_view::npos) return std::string(reason);
    return error_name(code);
}

Fault::Fault(const thrift::StoreError& error) : runtime_error(error.detail), kind(Kind::refused), refusal(error) {
    if (error.reason.empty())
        refusal.reason = reason_of_older_node(error.error_code, error.detail, error.may_have_landed);
}

Error::Error(const std::string& message, int error_code, std::string why)
    : runtime_error(message), code(error_code), reason(why.empty() && code != 0 ? error_name(code) : std::move(why)) {}

}  // namespace ashlar::client
