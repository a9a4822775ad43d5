// Feeds bodies to the decoder of the HTTP API. The first byte selects the call. A body that the decoder accepts must be
// valid JSON by Boost.JSON's judgement, with the same key and value, and an error message must encode as valid JSON.
#include <boost/json.hpp>
#include <cstdint>
#include <cstdlib>

#include "kit/byte_encoding.h"
#include "server/http_api/api_request.h"
#include "server/http_api/json_text.h"

using namespace ashlar;
using namespace ashlar::server;

namespace {

constexpr std::size_t batch_items = 4;

void require(bool holds) {
    if (!holds) std::abort();
}

boost::json::value parse_valid(View text) {
    boost::json::error_code error;
    boost::json::value out = boost::json::parse(text, error);
    require(!error);
    return out;
}

/// Returns the bytes of the member NAME or NAME_base64, whichever is not empty.
Bytes bytes_in(const boost::json::value& object, const std::string& name) {
    if (const auto* text = object.as_object().if_contains(name); text != nullptr && !text->as_string().empty())
        return Bytes(text->as_string());
    const auto* encoded = object.as_object().if_contains(name + "_base64");
    return encoded == nullptr ? Bytes() : kit::from_base64(encoded->as_string()).value();
}

void compare_item(const boost::json::value& object, const port::Item& item) {
    require(bytes_in(object, "key") == item.key && bytes_in(object, "value") == item.value);
    require(!(item.overwrite && object.as_object().contains("context")));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    if (size == 0) return 0;
    const auto call = static_cast<ApiCall>(data[0] % api_call_names.size());
    const View body(reinterpret_cast<const char*>(data) + 1, size - 1);

    std::string encoded = "{";
    append_bytes_member(encoded, "value", body);
    require(bytes_in(parse_valid(encoded + "}"), "value") == body);

    ApiRequest request;
    const Result<void> decoded = decode_api_request({"table", call}, body, batch_items, request);
    require(request.items.size() <= batch_items);
    if (!decoded) {
        std::string message;
        append_json_string(message, decoded.error().detail);
        require(decoded.error().code == Code::invalid_request && parse_valid(message).is_string());
        return 0;
    }
    const boost::json::value object = parse_valid(body);
    compare_item(object, request.node_request.item);
    if (call == ApiCall::put_many) {
        const boost::json::array& items = object.at("items").as_array();
        require(items.size() == request.items.size());
        for (std::size_t i = 0; i < items.size(); ++i) compare_item(items[i], request.items[i]);
    }
    if (const auto* amount = object.as_object().if_contains("amount"); amount != nullptr && !amount->is_double())
        require(amount->to_number<std::int64_t>() == request.node_request.increment.amount);
    return 0;
}
