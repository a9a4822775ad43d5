// The gRPC API of etcd 3: a linearizable Range of one key, and Put.
#include "bench/grpc_frames.h"
#include "bench/protocol.h"

namespace ashlar::cli::bench {
namespace {

class EtcdProtocol final : public Protocol {
public:
    std::string preface() const override { return grpc::preface(); }

    std::string_view get(const std::string& key) override {
        return request("/etcdserverpb.KV/Range", grpc::field(1, key));
    }
    std::string_view put(const std::string& key, const std::string& value, const std::string&,
                         const std::string&) override {
        return request("/etcdserverpb.KV/Put", grpc::field(1, key) + grpc::field(2, value));
    }
    std::string_view scan(const std::string&, int) override { return {}; }
    bool can_scan() const override { return false; }

    std::optional<std::size_t> size_of(std::string_view bytes) const override {
        return grpc::walk_response(bytes, [](std::string_view) {});
    }

    Answer read(Call call, std::string_view answer) override {
        std::string data;
        grpc::walk_response(answer, [&](std::string_view piece) { data += piece; });
        Answer out;
        if (!data.empty()) out.acknowledgement = grpc::window_update(data.size());
        // etcd ends a failed call without sending a response message.
        out.is_done = !data.empty() && data.size() == grpc::message_head_bytes + grpc::number_at(data, 1, 4);
        if (!out.is_done) {
            out.refusal = "etcd returned an error: see its log";
            out.may_have_landed = true;
        } else if (call == Call::get) {
            constexpr int pairs_field = 2, value_field = 5;  // RangeResponse.kvs and KeyValue.value
            const auto pair = grpc::find_field(std::string_view(data).substr(grpc::message_head_bytes), pairs_field);
            if (pair) out.values.emplace_back(grpc::find_field(*pair, value_field).value_or(""));
        }
        return out;
    }

private:
    /// HTTP/2 stream IDs must increase on each connection but may have gaps, so one counter serves all connections.
    /// When the counter wraps around after 2^30 requests, the server closes each connection and the benchmark
    /// reconnects.
    std::string_view request(std::string_view path, const std::string& message) {
        request_ = grpc::call(stream_, path, message);
        stream_ = (stream_ + 2) & 0x7FFF'FFFFU;
        return request_;
    }

    std::uint32_t stream_ = 1;
    std::string request_;
};

}  // namespace

std::unique_ptr<Protocol> etcd_protocol() {
    return std::make_unique<EtcdProtocol>();
}

}  // namespace ashlar::cli::bench
