#include <cstdlib>

#include "client/call.h"
#include "client/tls_bundle.h"

namespace ashlar::client {
namespace {

constexpr const char* library_name = "ashlar-cpp";

std::string or_environment(const std::string& given, const char* variable, const char* otherwise) {
    const char* found = given.empty() ? std::getenv(variable) : given.c_str();
    return found != nullptr && *found != '\0' ? found : otherwise;
}

template <class T>
T or_rejected(const Result<T>& result) {
    if (!result) throw Rejected(result.error().detail);
    return *result;
}

}  // namespace

Store::Store(const std::string& nodes, const StoreOptions& options) : pool_(std::make_shared<Pool>()) {
    if (options.connections == 0) throw Rejected("a store needs at least one connection");
    pool_->connections_max = options.connections;
    Channel& channel = pool_->prototype;
    channel.endpoints = or_rejected(parse_endpoints(or_environment(nodes, "ASHLAR_ENDPOINTS", "127.0.0.1"), 7311));
    if (const std::string_view bundle = bundle_in_environment(); options.tls.empty() && !bundle.empty())
        channel.keys = or_rejected(TlsKeys::from_bundle(bundle));
    else if (const std::string path = or_environment(options.tls, "ASHLAR_TLS_DIR", ""); !path.empty())
        channel.keys = or_rejected(TlsKeys::read(path, options.tls.empty() ? "ASHLAR_TLS_DIR" : "StoreOptions::tls"));
    channel.greet = [&pool = *pool_](const std::shared_ptr<Wire>& wire) {
        thrift::HelloResponse hello;
        thrift::AshlarClient(wire).hello(hello, hello_of(library_name));
        if (hello.api_version < Pool::oldest_api)
            throw Fault(Fault::Kind::unreachable,
                        "the node's release is too old for this library, which needs 0.15.0 or later");
        pool.frame_bytes_max = hello.frame_bytes_max;
        pool.batch_max = hello.batch_max;
        pool.met().note(hello);
        return hello.epoch != 0;
    };
}

Table Store::table(std::string name, TableOptions options) const {
    if (options.timeout.count() <= 0 || options.timeout > std::chrono::days(1))
        throw Rejected("the timeout must be between 1 ms and one day");
    Table out;
    out.pool_ = pool_;
    out.name_ = std::move(name);
    out.options_ = std::move(options);
    return out;
}

void Store::ping(std::chrono::milliseconds timeout) const {
    thrift::RequestOptions unused;
    Retries retries{unused, Resend::always};
    Call(table("", {.timeout = timeout})).run(retries, [](thrift::AshlarClient& client) {
        thrift::HelloResponse hello;
        client.hello(hello, hello_of(library_name));
        return hello.status;
    });
}

}  // namespace ashlar::client
