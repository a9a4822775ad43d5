// Converts the options of a client request from the API's numeric values to a port::Request.
//
// The hand-written and the generated decoder both use these pure functions, so that they accept the same requests.
// Errors are invalid_request, with a message that names the field, its value and the allowed values.
#pragma once

#include <cstdint>
#include <optional>

#include "ashlar/result.h"
#include "host/config/limits.h"
#include "port/request.h"

namespace ashlar::host {

/// The fields of the Thrift structs RequestOptions and Consistency, not yet checked.
struct RequestOptions {
    std::optional<std::int32_t> level;
    std::optional<std::int32_t> replicas;
    std::optional<std::int32_t> timeout_ms;
    std::optional<std::int32_t> sync;
    std::optional<View> request_id;
    bool repeated = false;
    bool merged_value = false;
    std::int64_t copied_until_us = 0;
    std::optional<std::int64_t> ttl_s, ttl_ms;
    std::int64_t touch_s = 0, touch_ms = 0;
    bool knows_value = false;  ///< The request has GetRequest.knows_value.
    bool strict = false;       ///< The former name of owners_only. It is ignored if owners_only is set.
    std::optional<bool> owners_only;
    View traceparent;
    port::Mirroring mirroring;
};

Result<void> apply_options(const RequestOptions& options, const DeadlineRules& rules, Instant now,
                           port::Request& node_request);

/// Whether a client that has stated this API version, or 0 for none, is sent degraded reads.
inline bool has_current_reads(std::int32_t version) {
    constexpr std::int32_t with_degraded_reads = 13;
    return version == 0 || version >= with_degraded_reads;
}

/// Whether a client can read GetResponse.value. Thrift's Python library fails to skip an unknown field that is not
/// UTF-8.
inline bool knows_newest_value(std::int32_t version, const RequestOptions& options) {
    return version == 0 ? options.knows_value : has_current_reads(version);
}

/// Gives a request the meaning that it has in the API version that its client has stated, or 0 if it has stated none.
inline void apply_api_version(std::int32_t version, const RequestOptions& options, port::Request& node_request) {
    constexpr std::int32_t with_repeated = 7, always_adding_ttls = 11;
    node_request.omits_repeated = version < with_repeated;
    node_request.avoids_degraded = !has_current_reads(version);
    if (node_request.call == port::Call::increment &&
        (version == always_adding_ttls || (version == 0 && options.ttl_ms)))
        node_request.increment.adds_ttl = true;
}

/// Turns a put into the call `replace`. A CRDT operation is applied to the stored value, so it never overwrites.
inline void apply_replace(port::Item& item) {
    item.overwrite = !item.operation;
}

Result<Consistency> consistency_of(std::int32_t level, std::int32_t replicas);

/// These set the TTL of a put, or of one item of a multi_put.
Result<void> apply_ttl(std::int64_t ttl_s, port::Item& item);
Result<void> apply_ttl_ms(std::int64_t ttl_ms, port::Item& item);

/// Writes a dot as node:incarnation:counter, such as "0123456789abcdef:1:42". Returns the length.
inline constexpr std::size_t dot_text_max = 16 + 1 + 10 + 1 + 20;
std::size_t write_dot(const Dot& dot, char* out);

}  // namespace ashlar::host
