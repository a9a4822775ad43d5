// Tests how `ashlar bench --etcd` frames requests and reads responses.
#include <gtest/gtest.h>

#include "bench/grpc_frames.h"
#include "bench/protocol.h"

namespace ashlar::cli::bench {
namespace {

std::string etcd_trailers() {
    return grpc::frame(grpc::headers_frame, grpc::end_headers | grpc::end_stream, 1, "trailers");
}

/// Builds a gRPC response whose message is split over two DATA frames and preceded by an unrelated SETTINGS frame.
std::string etcd_response(const std::string& message) {
    const std::string data = '\0' + grpc::big_endian(message.size(), 4) + message;
    return grpc::frame(grpc::settings_frame, 1, 0, {}) + grpc::frame(grpc::headers_frame, grpc::end_headers, 1, "h") +
           grpc::frame(grpc::data_frame, 0, 1, data.substr(0, 3)) +
           grpc::frame(grpc::data_frame, 0, 1, data.substr(3)) + etcd_trailers();
}

TEST(EtcdProtocolTest, ReadsAValueOnceItsStreamHasEnded) {
    const auto etcd = etcd_protocol();
    const std::string value(300, 'v'), revision = "\x10\x81\x01";
    const std::string message =
        grpc::field(1, "header") + grpc::field(2, grpc::field(1, "key") + revision + grpc::field(5, value));
    const std::string response = etcd_response(message);
    for (std::size_t size = 0; size < response.size(); ++size) ASSERT_EQ(etcd->size_of(response.substr(0, size)), 0U);
    EXPECT_EQ(etcd->size_of(response + grpc::window_update(1)), response.size());
    const Answer answer = etcd->read(Call::get, response);
    EXPECT_TRUE(answer.is_done);
    EXPECT_EQ(answer.values, std::vector<std::string>{value});
    EXPECT_EQ(answer.acknowledgement, grpc::window_update(grpc::message_head_bytes + message.size()));
}

TEST(EtcdProtocolTest, FindsNoValueInAnEmptyOrMalformedRangeResponse) {
    for (const std::string& message : {grpc::field(1, "header"), std::string("\x12\x7F"), std::string("\x12\xFF")}) {
        const Answer answer = etcd_protocol()->read(Call::get, etcd_response(message));
        EXPECT_TRUE(answer.is_done);
        EXPECT_TRUE(answer.values.empty());
    }
}

TEST(EtcdProtocolTest, CountsAResponseWithoutAGrpcMessageAsAFailureWithUnknownOutcome) {
    const auto etcd = etcd_protocol();
    for (const std::string& response : {etcd_trailers(), grpc::frame(grpc::reset_frame, 0, 1, "code")}) {
        EXPECT_EQ(etcd->size_of(response), response.size());
        const Answer answer = etcd->read(Call::put, response);
        EXPECT_FALSE(answer.is_done);
        EXPECT_TRUE(answer.may_have_landed);
        EXPECT_EQ(answer.acknowledgement, "");
    }
}

TEST(EtcdProtocolTest, RejectsAnHttp1Response) {
    EXPECT_EQ(etcd_protocol()->size_of("HTTP/1.1 400 Bad Request\r\n"), std::nullopt);
}

TEST(EtcdProtocolTest, UsesANewOddHttp2StreamIdForEachRequest) {
    const auto etcd = etcd_protocol();
    EXPECT_EQ(grpc::number_at(etcd->get("key"), 5, 4), 1U);
    EXPECT_EQ(grpc::number_at(etcd->put("key", "value", "", ""), 5, 4), 3U);
}

}  // namespace
}  // namespace ashlar::cli::bench
