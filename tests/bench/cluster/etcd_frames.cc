#include "etcd_frames.h"

#include "bench/grpc_frames.h"

namespace ashlar::bench {
namespace {

namespace grpc = cli::bench::grpc;

class EtcdFrames final : public Protocol {
public:
    std::string opening() const override { return grpc::preface(); }
    std::string request(Op op, std::string_view key, std::string_view value) const override {
        if (op == Op::get) return grpc::call(1, "/etcdserverpb.KV/Range", grpc::field(1, key));
        return grpc::call(1, "/etcdserverpb.KV/Put", grpc::field(1, key) + grpc::field(2, value));
    }
    void number(std::string& request, std::uint64_t nth) const override {
        const std::string stream = grpc::big_endian(nth * 2 + 1, 4);
        const std::size_t second = grpc::frame_head_bytes + grpc::number_at(request, 0, 3);
        request.replace(5, 4, stream);
        request.replace(second + 5, 4, stream);
    }
    std::size_t reply_size(std::string_view bytes) const override {
        return grpc::walk_response(bytes, [](std::string_view) {}).value_or(0);
    }
    bool succeeded(Op op, std::string_view reply) const override {
        // A call that failed ends with its headers, without data.
        std::size_t data_bytes = 0;
        grpc::walk_response(reply, [&](std::string_view piece) { data_bytes += piece.size(); });
        return data_bytes > (op == Op::get ? 1000u : grpc::message_head_bytes);
    }
};

}  // namespace

std::unique_ptr<Protocol> etcd_frames() {
    return std::make_unique<EtcdFrames>();
}

}  // namespace ashlar::bench
