// Decodes the path and the JSON body of a request to the HTTP API. The functions are pure.
//
// The decoder is strict, because a misspelt `context` that was ignored would turn a conditional write into an
// overwrite. It checks the form of a request, and the node checks the rest as it does for Thrift.
#pragma once

#include <array>
#include <optional>
#include <vector>

#include "host/thrift/request_options.h"
#include "server/http_api/json_reader.h"

namespace ashlar::server {

enum class ApiCall : std::uint8_t { get, put, remove, increment, settle, get_many, put_many, scan, changes };
inline constexpr std::array<View, 9> api_call_names{"get",      "put",      "remove", "increment", "settle",
                                                    "get_many", "put_many", "scan",   "changes"};
/// The longest that `changes` may wait for a write.
inline constexpr Duration api_wait_max = seconds(30);

struct ApiRoute {
    View table;
    ApiCall call = ApiCall::get;
};
/// Parses /v1/tables/TABLE/CALL. Returns nothing for any other path.
std::optional<ApiRoute> parse_api_path(View path);
port::Call node_call_of(ApiCall call);

/// A decoded request. Its views point into the path, the body and its own members, so it cannot be copied.
struct ApiRequest {
    ApiRequest() = default;
    ApiRequest(const ApiRequest&) = delete;
    ApiRequest& operator=(const ApiRequest&) = delete;

    port::Request node_request;
    host::RequestOptions options;  ///< The caller must still apply these to `node_request`.
    std::vector<port::Item> items;
    port::Following following;
    bool has_value_without_kind = false;          ///< The request writes a value that it does not declare to be plain.
    bool wants_base64 = false;                    ///< All keys and values of the response are to be in base64.
    wire::Reason reason = wire::Reason::general;  ///< The reason, if the request could not be decoded.
    DecodedStrings strings;
};

/// Fails with invalid_request. A batch is rejected as soon as it exceeds `batch_items`.
Result<void> decode_api_request(const ApiRoute& route, View body, std::size_t batch_items, ApiRequest& out);

}  // namespace ashlar::server
