// A connection that never waits, once it is open. One thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "connection/endpoint.h"
#include "connection/tls_keys.h"

namespace apache::thrift::transport {
class TSocket;
}
using SSL = struct ssl_st;

namespace ashlar::cli::bench {

class Link {
public:
    /// Waits until it is open, or `timeout_ms`.
    static Result<std::unique_ptr<Link>> open(const Endpoint& to, std::shared_ptr<const TlsKeys> keys, int timeout_ms);
    ~Link();
    Link(const Link&) = delete;
    Link& operator=(const Link&) = delete;

    int descriptor() const { return descriptor_; }
    /// Sends what it can, and the rest with the next flush(). False: the connection is gone.
    bool send(std::string_view bytes);
    bool flush();
    /// Appends what has come to `heard`. False: the connection is gone.
    bool receive();

    std::string heard;

private:
    Link() = default;
    /// How many of the bytes were sent; below 0: the connection is gone.
    long write(std::string_view bytes);

    std::shared_ptr<apache::thrift::transport::TSocket> socket_;
    std::shared_ptr<SSL> tls_;
    int descriptor_ = -1;
    std::string unsent_;
};

}  // namespace ashlar::cli::bench
