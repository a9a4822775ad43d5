#include <utility>

#include <thrift/protocol/TBinaryProtocol.h>
#include <thrift/transport/TBufferTransports.h>

#include "Ashlar.h"
#include "bench/protocol.h"
#include "connection/connection.h"

namespace ashlar::cli::bench {
namespace {

using apache::thrift::protocol::TBinaryProtocol;
using apache::thrift::transport::TMemoryBuffer;

constexpr std::size_t length_bytes = 4;
/// The offset of the method name in a response, after the version and the name's length.
constexpr std::size_t name_at = 8;
/// How the response to `hello` begins, and the header of the field that follows its call number if it has succeeded.
constexpr std::string_view hello_reply{"\x80\1\0\2\0\0\0\5hello", 13}, result_field{"\14\0\0", 3};
constexpr std::size_t hello_result_at = length_bytes + hello_reply.size() + 4;
constexpr std::size_t answer_bytes_max = 64 * 1024 * 1024;

std::vector<std::string> values_of(std::vector<thrift::VersionValue>& versions) {
    std::vector<std::string> out;
    for (thrift::VersionValue& version : versions) out.push_back(std::move(version.value));
    return out;
}

class AshlarProtocol final : public Protocol {
public:
    AshlarProtocol(std::string table, const thrift::RequestOptions& options, bool conditional)
        : conditional_(conditional) {
        get_.__set_table(table);
        get_.__set_options(options);
        get_.options.__isset.sync = false;
        put_.__set_table(table);
        put_.__set_options(options);
        put_if_.__set_table(table);
        put_if_.__set_options(options);
        scan_.__set_table(std::move(table));
        scan_.__set_options(get_.options);
        hello_ = framed([this] { client_.send_hello(default_request<thrift::HelloRequest>()); });
    }

    std::string preface() const override { return hello_; }
    void set_repeated(bool is_repeated) override {
        put_.options.__isset.repeated = put_.options.repeated = is_repeated;
    }

    std::string_view get(const std::string& key) override {
        get_.key = key;
        return framed([this] { client_.send_get(get_); });
    }
    std::string_view put(const std::string& key, const std::string& value, const std::string& context,
                         const std::string& id) override {
        if (conditional_ && !context.empty()) {
            put_if_.key = key;
            put_if_.value = value;
            put_if_.expected = context;
            return framed([this] { client_.send_put_if(put_if_); });
        }
        put_.options.__isset.request_id = !id.empty();
        put_.options.request_id = id;
        put_.key = key;
        put_.value = value;
        put_.__isset.context = !context.empty();
        put_.context = context;
        put_.__set_overwrite(context.empty());
        return framed([this] { client_.send_put(put_); });
    }
    std::string_view scan(const std::string& page, int entries) override {
        scan_.__isset.page = !page.empty();
        scan_.page = page;
        scan_.__set_limit(entries);
        return framed([this] { client_.send_scan(scan_); });
    }

    std::optional<std::size_t> size_of(std::string_view bytes) const override {
        if (bytes.size() < length_bytes) return 0;
        std::size_t length = 0;
        for (std::size_t i = 0; i < length_bytes; ++i) length = length << 8 | static_cast<unsigned char>(bytes[i]);
        if (length > answer_bytes_max) return std::nullopt;
        length += length_bytes;
        if (!bytes.substr(length_bytes).starts_with(hello_reply)) return length;
        // The response to the preface counts as part of the next response, unless the node has rejected the connection.
        if (bytes.size() < length) return 0;
        if (!bytes.substr(std::min(length, hello_result_at)).starts_with(result_field)) return length;
        const auto next = size_of(bytes.substr(length));
        return next.value_or(0) == 0 ? next : length + *next;
    }

    Answer read(Call call, std::string_view answer) override {
        Answer out;
        answer.remove_prefix(std::min(answer.size(), length_bytes));
        // The buffer only reads these bytes, although it takes a non-const pointer.
        response_buffer_->resetBuffer(reinterpret_cast<std::uint8_t*>(const_cast<char*>(answer.data())),  // NOLINT
                                      static_cast<std::uint32_t>(answer.size()));
        try {
            if (answer.starts_with(hello_reply)) {
                thrift::HelloResponse hello;
                client_.recv_hello(hello);
                return read(call, answer.substr(answer.size() - response_buffer_->available_read()));
            }
            if (call == Call::put && answer.substr(std::min(answer.size(), name_at)).starts_with("put_if"))
                decode_put_if(out);
            else
                decode_response(call, out);
            out.is_done = true;
        } catch (const thrift::StoreError& error) {
            out.refusal = error.detail;
            out.error_code = error.error_code;
            out.may_have_landed = error.__isset.may_have_landed ? error.may_have_landed : !error.retry_safe;
            out.retry_after_ms = error.__isset.retry_after_ms ? error.retry_after_ms : 0;
        } catch (const apache::thrift::TException& problem) {
            out.refusal = std::string("the answer is damaged: ") + problem.what();
            out.may_have_landed = true;
        }
        return out;
    }

private:
    void decode_put_if(Answer& out) {
        thrift::PutIfResponse response;
        client_.recv_put_if(response);
        out.is_stale = !response.stored;
        out.context = std::move(response.context);
    }
    void decode_response(Call call, Answer& out) {
        if (call == Call::put) {
            thrift::PutResponse response;
            client_.recv_put(response);
            out.context = std::move(response.context);
        } else if (call == Call::get) {
            thrift::GetResponse response;
            client_.recv_get(response);
            out.values = values_of(response.values);
            out.context = std::move(response.context);
        } else {
            thrift::ScanResponse response;
            client_.recv_scan(response);
            for (thrift::ScanEntry& entry : response.entries)
                out.entries.push_back({std::move(entry.key), values_of(entry.values)});
            if (response.__isset.page) out.page = std::move(response.page);
        }
    }

    /// Returns the request that `send` writes, prefixed with its length.
    template <class Send>
    std::string_view framed(Send send) {
        request_buffer_->resetBuffer();
        request_buffer_->write(std::array<std::uint8_t, length_bytes>{}.data(), length_bytes);
        send();
        std::uint8_t* bytes = nullptr;
        std::uint32_t size = 0;
        request_buffer_->getBuffer(&bytes, &size);
        for (std::size_t i = 0; i < length_bytes; ++i)
            bytes[i] = static_cast<std::uint8_t>((size - length_bytes) >> (24 - 8 * i));
        return {reinterpret_cast<const char*>(bytes), size};
    }

    const bool conditional_;
    std::string hello_;
    thrift::PutIfRequest put_if_;
    thrift::GetRequest get_;
    thrift::PutRequest put_;
    thrift::ScanRequest scan_;
    std::shared_ptr<TMemoryBuffer> request_buffer_ = std::make_shared<TMemoryBuffer>();
    std::shared_ptr<TMemoryBuffer> response_buffer_ = std::make_shared<TMemoryBuffer>();
    thrift::AshlarClient client_{std::make_shared<TBinaryProtocol>(response_buffer_),
                                 std::make_shared<TBinaryProtocol>(request_buffer_)};
};

}  // namespace

std::unique_ptr<Protocol> ashlar_protocol(std::string table, const thrift::RequestOptions& options, bool conditional) {
    return std::make_unique<AshlarProtocol>(std::move(table), options, conditional);
}

}  // namespace ashlar::cli::bench
