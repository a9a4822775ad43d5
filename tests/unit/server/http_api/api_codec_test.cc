// Tests how the HTTP API decodes requests and encodes responses.
#include <gtest/gtest.h>

#include <boost/json.hpp>

#include "host/api/uuid.h"
#include "kit/serial_entry.h"
#include "kit/text.h"
#include "server/http_api/api_request.h"
#include "server/http_api/api_response.h"
#include "server/http_api/json_text.h"
#include "server/http_api/openapi.h"
#include "server/http_api/response_size.h"

namespace ashlar::server {
namespace {

constexpr View sample_uuid = "019b6a2e-5c00-7a31-9c4e-2f0d8b7a6c15";

/// A request that was decoded with a batch limit of three.
struct DecodedBody : ApiRequest {
    DecodedBody(ApiCall call, std::string text) : body(std::move(text)) {
        if (auto decoded = decode_api_request({"carts", call}, body, 3, *this); !decoded)
            error = decoded.error().detail;
    }
    std::string body, error;
};

void expect_rejected(ApiCall call, std::initializer_list<std::pair<View, View>> bodies_and_messages) {
    for (const auto& [body, message] : bodies_and_messages) {
        const DecodedBody decoded(call, std::string(body));
        EXPECT_NE(decoded.error.find(message), std::string::npos) << body << " gave: " << decoded.error;
    }
}

TEST(ApiPath, NamesATableAndACall) {
    EXPECT_EQ(parse_api_path("/v1/tables/carts/get_many")->table, "carts");
    EXPECT_EQ(parse_api_path("/v1/tables/carts/get_many")->call, ApiCall::get_many);
    for (const View path : {"/v1/tables/", "/v1/tables/carts", "/v1/tables//get", "/v1/tables/carts/get/",
                            "/v1/tables/a/b/get", "/v2/tables/carts/get", "/v1/tables/carts/GET"})
        EXPECT_FALSE(parse_api_path(path)) << path;
}

TEST(ApiDecoder, APutOverwritesUnlessItHasAContextOrACondition) {
    const DecodedBody plain(ApiCall::put, R"( { "key" : "ann", "value":"", "ttl_s":60, "consistency":"all" } )");
    EXPECT_EQ(plain.error, "");
    EXPECT_EQ(plain.node_request.item.key, "ann");
    EXPECT_TRUE(plain.node_request.item.overwrite);
    EXPECT_EQ(plain.node_request.item.ttl, seconds(60));
    EXPECT_EQ(plain.options.level, static_cast<std::int32_t>(Level::all));

    const DecodedBody update(ApiCall::put, R"({"context":"AQI=","key_base64":"\/w==","value_base64":"AP8="})");
    EXPECT_EQ(update.node_request.item.key, "\xff");
    EXPECT_EQ(update.node_request.item.value, View("\0\xff", 2));
    EXPECT_EQ(update.node_request.item.context, "\x01\x02");
    EXPECT_FALSE(update.node_request.item.overwrite);

    const DecodedBody create(ApiCall::put, R"({"key":"k","value":"v","if_absent":true})");
    EXPECT_EQ(create.node_request.call, port::Call::put_if);
    EXPECT_TRUE(create.node_request.only_serial);
    EXPECT_EQ(DecodedBody(ApiCall::put, R"({"key":"k","value":"v","if_absent":false})").node_request.call,
              port::Call::put);
}

TEST(ApiDecoder, DecodesEscapesInNamesAndValues) {
    const DecodedBody decoded(ApiCall::get, R"({"k\u0065y":"a\"\\\/\b\f\n\r\t\u0000\u00e9\u20AC\ud83d\ude00é"})");
    EXPECT_EQ(decoded.node_request.item.key, kit::text("a\"\\/\b\f\n\r\t", '\0', "é€😀é"));
}

TEST(ApiDecoder, AMistakeCannotTurnAConditionalWriteIntoAnOverwrite) {
    expect_rejected(ApiCall::put,
                    {{R"({"key":"k","value":"v","contxt":"AQ=="})", "unknown field 'contxt'; its fields are key, "},
                     {R"({"key":"k","value":"v","context":""})", "context must not be empty"},
                     {R"({"key":"k","value":"v","context":null})", "context must be a string, not null"},
                     {R"({"key":"k","value":"v","if_absent":"true"})", "if_absent must be true or false"},
                     {R"({"key":"k","value":"v","if_absent":true,"if_absent":false})", "more than one field if_absent"},
                     {R"({"key":"k","value":"v","if_absent":true,"context":"AQ=="})", "both if_absent and a context"},
                     {R"({"key":"k","key_base64":"aw==","value":"v"})", "more than one field key or key_base64"},
                     {R"({"key":"k","value":"v","ttl_s":1,"ttl_ms":1})", "more than one field ttl_s or ttl_ms"},
                     {R"({"key":"k"})", "must have the field value or value_base64"}});
    expect_rejected(ApiCall::get, {{R"({"key":"k","value":"v"})", "unknown field 'value'"}});
    expect_rejected(ApiCall::put_many,
                    {{R"({"items":[{"key":"k","value":"v","if_absent":true}]})", "items[0] has the unknown field"}});
}

TEST(ApiDecoder, AcceptsTheDefaultsThatGeneratedClientsSend) {
    for (const char* body : {R"({"keys":["a"],"keys_base64":[]})", R"({"keys":[ ],"keys_base64":["YQ=="]})"}) {
        const DecodedBody decoded(ApiCall::get_many, body);
        ASSERT_EQ(decoded.items.size(), 1u) << body;
        EXPECT_EQ(decoded.items[0].key, "a");
    }
    for (
        const char* body :
        {R"({"key":"k","key_base64":"","value":"","value_base64":"dg==","ttl_s":60.0,"ttl_ms":0,"first_attempt":false})",
         R"({"key_base64":"","key":"k","value_base64":"dg==","value":"","ttl_ms":0,"ttl_s":60})"}) {
        const DecodedBody decoded(ApiCall::put, body);
        EXPECT_EQ(decoded.node_request.item.key, "k") << body;
        EXPECT_EQ(decoded.node_request.item.value, "v") << body;
        EXPECT_EQ(decoded.node_request.item.ttl.us, seconds(60).us) << body;
    }
    expect_rejected(ApiCall::put,
                    {{R"({"key":"k","value":"","value":"v"})", "more than one field value"},
                     {R"({"key":"k","value":"v","ttl_s":0,"ttl_ms":0})", "more than one field ttl_s or ttl_ms"},
                     {R"({"key":"k","key_base64":0,"value":"v"})", "key_base64 must be a string"},
                     {R"({"key":"k","value":"v","ttl_s":0.5})", "without a fraction"},
                     {R"({"key":"k","value":"v","ttl_s":1.})", "without a fraction"}});
}

TEST(ApiDecoder, RejectsWhatIsNotJson) {
    expect_rejected(ApiCall::get, {{"", "expected a value at its end"},
                                   {"key=k", "the body must be an object"},
                                   {R"({"key":"k")", "expected a comma or } at its end"},
                                   {R"({"key":"k",})", "expected a field name in double quotes at byte 12"},
                                   {R"({"key" "k"})", "expected a colon"},
                                   {R"({"key":"k)", "expected a closing quote"},
                                   {R"({"key":"k"}{})", "expected nothing more"},
                                   {View("{\"key\":\"k\"}\0", 12), "expected nothing more"},
                                   {"{\"key\":\"a\nb\"}", "instead of a control character"},
                                   {R"({"key":"\x41"})", "expected a valid escape"},
                                   {R"({"key":"\u+041"})", "expected a valid escape"},
                                   {R"({"key":"\)", "expected a valid escape"}});
}

TEST(ApiDecoder, RejectsInvalidUtf8AndBase64) {
    expect_rejected(ApiCall::get, {{"{\"key\":\"12345678\xff\"}", "not valid UTF-8 at byte 17"},
                                   {"{\"key\":\"\xc0\x80\"}", "not valid UTF-8"},
                                   {"{\"key\":\"\xed\xa0\x80\"}", "not valid UTF-8"},
                                   {R"({"key":"\ud83d"})", "unpaired surrogate"},
                                   {R"({"key":"\ude00\ud83d"})", "unpaired surrogate"},
                                   {R"({"key_base64":"aw"})", "key_base64 is not valid base64"},
                                   {R"({"key_base64":"ax=="})", "not valid base64"},
                                   {R"({"key_base64":"-_-_"})", "not valid base64"}});
}

TEST(ApiDecoder, IntegersAreExactAndBounded) {
    const DecodedBody decoded(ApiCall::increment, R"({"key":"k","min":-9223372036854775808,"max":9007199254740993})");
    EXPECT_EQ(decoded.error, "");
    EXPECT_EQ(decoded.node_request.increment.amount, 1);
    EXPECT_EQ(decoded.node_request.increment.max, 9'007'199'254'740'993);
    for (const View amount : {"9223372036854775808", "1.5", "1e3", "01", "-", "+1", "\"1\"", "null", "true"})
        expect_rejected(ApiCall::increment,
                        {{kit::text(R"({"key":"k","amount":)", amount, "}"), "amount must be an integer from"}});
    expect_rejected(ApiCall::put, {{R"({"key":"k","value":"v","ttl_s":-1})", "from 0 to 3200000000"}});
}

TEST(ApiDecoder, StopsAtTheFirstExcessLevelOrElement) {
    expect_rejected(ApiCall::get_many, {{"{\"keys\":" + std::string(1'000'000, '['), "keys[0] must be a string"}});
    const DecodedBody large(ApiCall::get_many, R"({"keys":["a","b","c","d","e"]})");
    EXPECT_EQ(large.error, "keys has more than 3 elements (limits.batch_items)");
    EXPECT_EQ(large.items.size(), 3U);
    const DecodedBody batch(ApiCall::put_many,
                            R"({"items":[{"key":"a","value":"\n"},{"key":"b","value":"2","context":"AQ=="}]})");
    ASSERT_EQ(batch.node_request.items.size(), 2U);
    EXPECT_EQ(batch.node_request.items[0].value, "\n");
    EXPECT_TRUE(batch.node_request.items[0].overwrite);
    EXPECT_FALSE(batch.node_request.items[1].overwrite);
}

TEST(ApiDecoder, ARequestWithAnIdCountsAsARetryUnlessItIsDeclaredTheFirstAttempt) {
    const auto with = [](View more) { return kit::text(R"({"key":"k","request_id":")", sample_uuid, '"', more, "}"); };
    EXPECT_TRUE(DecodedBody(ApiCall::increment, with("")).options.repeated);
    EXPECT_FALSE(DecodedBody(ApiCall::increment, with(R"(,"first_attempt":true)")).options.repeated);
    EXPECT_FALSE(DecodedBody(ApiCall::increment, R"({"key":"k"})").options.repeated);
    expect_rejected(ApiCall::increment, {{R"({"key":"k","first_attempt":true})", "requires a request_id"}});
    expect_rejected(ApiCall::settle, {{R"({"key":"k"})", "must have the field request_id"}});
}

TEST(ApiRequestId, KeepsTheTimestampAndDependsOnAllRandomBits) {
    using host::request_id_of_uuid;
    const RequestId id = *request_id_of_uuid(sample_uuid);
    EXPECT_EQ(kit::time_of(id).us, 0x019b6a2e5c00 * 1000);
    EXPECT_EQ(View(reinterpret_cast<const char*>(&id.bytes[6]), 2), "ms");
    EXPECT_EQ(id, request_id_of_uuid("019B6A2E-5C00-7A31-9C4E-2F0D8B7A6C15"));
    EXPECT_NE(id, request_id_of_uuid("019b6a2e-5c00-7a32-9c4e-2f0d8b7a6c15"));
    EXPECT_NE(id, request_id_of_uuid("019b6a2e-5c00-7a31-9c4e-2f0d8b7a6c16"));
    for (const View text : {"019b6a2e-5c00-4a31-9c4e-2f0d8b7a6c15", "019b6a2e5c007a319c4e2f0d8b7a6c15",
                            "019b6a2e-5c00-7a31-9c4e-2f0d8b7a6c1g", "019b6a2e-5c00-7a31-9c4e--f0d8b7a6c15"})
        EXPECT_FALSE(request_id_of_uuid(text)) << text;
}

TEST(ApiEncoder, EveryAsciiCharacterSurvivesAtEveryOffset) {
    for (int code = 0; code < 0x80; ++code)
        for (std::size_t offset = 0; offset < 9; ++offset) {
            const std::string text = std::string(offset, 'a') + static_cast<char>(code) + "é and some more";
            std::string json;
            append_json_string(json, text);
            EXPECT_EQ(View(boost::json::parse(json).as_string()), text);
        }
}

TEST(ApiEncoder, TheValueIsTheMostRecentSiblingAndOtherBytesAreBase64) {
    const port::ReplyVersion versions[] = {{"\xff", WallTime{7}, WallTime{9}, {}}, {"tea", WallTime{5}, {}, {}}};
    port::Reply reply;
    reply.item.values = versions;
    reply.item.context = "\x01";
    EXPECT_EQ(api_reply(reply, {"ann"}).body,
              R"({"key":"ann","exists":true,"value_base64":"/w==","written_us":7,"expires_us":9,"siblings":[)"
              R"({"value_base64":"/w==","written_us":7,"expires_us":9},{"value":"tea","written_us":5}],)"
              R"("context":"AQ=="})"
              "\n");
}

TEST(ApiEncoder, TheSizeOfAnEntryIsBoundedClosely) {
    for (const char byte : {'a', '\0', '\n', '"', '\xff'}) {
        const std::string value(3000, byte);
        const port::ReplyVersion version{value, WallTime{INT64_MAX}, WallTime{INT64_MAX}, {}};
        const port::ReplyVersion versions[] = {version, version};
        port::Reply reply;
        reply.item.values = versions;
        reply.item.context = value;
        const std::size_t actual = api_reply(reply, {}).body.size();
        EXPECT_GE(encoded_bytes(reply), actual);
        EXPECT_LE(encoded_bytes(reply), actual + 400);
    }
}

TEST(ApiEncoder, ARequestIdMakesAWriteSafeToRetry) {
    port::Request put;
    put.call = port::Call::put;
    EXPECT_FALSE(api_asked_of(put).is_idempotent);
    put.repeated = true;
    EXPECT_TRUE(api_asked_of(put).is_idempotent);
}

TEST(ApiEncoder, AnErrorIsClassifiedWithoutReadingItsMessage) {
    port::Failure unsupported(fail(Code::unsupported, "any wording"));
    EXPECT_NE(api_failure(unsupported).body.find("any wording"), std::string::npos);
    unsupported.reason = wire::Reason::touch_unsupported;
    EXPECT_NE(api_failure(unsupported).body.find("a new ttl_s"), std::string::npos);
}

TEST(ApiEncoder, OnlyTwoStatusesStandForAWriteThatMayHaveBeenApplied) {
    const boost::json::value description = boost::json::parse(openapi_json);
    const auto& documented = description.at("paths").at("/v1/tables/{table}/put").at("post").at("responses");
    for (int code = 1; code <= static_cast<int>(Code::closed); ++code)
        for (const bool may_have_landed : {false, true}) {
            port::Failure failure(fail(static_cast<Code>(code), "cut \xc3"));
            failure.may_have_landed = may_have_landed;
            const HttpResponse response = api_failure(failure);
            const boost::json::value error = boost::json::parse(response.body);
            EXPECT_EQ(response.status == 410 || response.status == 504, may_have_landed) << response.body;
            EXPECT_EQ(error.at("may_have_been_applied"), may_have_landed);
            EXPECT_EQ(error.at("message"), "cut \xef\xbf\xbd");
            EXPECT_TRUE(documented.as_object().contains(kit::text(response.status))) << response.status;
        }
}

}  // namespace
}  // namespace ashlar::server
