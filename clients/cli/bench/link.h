// A connection that never waits, once it is open. One thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "connection/library.h"

namespace ashlar::cli::bench {

class Link {
public:
    /// Waits until it is open, or `timeout_ms`.
    static Result<std::unique_ptr<Link>> open(const Endpoint& to, std::shared_ptr<const TlsKeys> keys, int timeout_ms);

    int descriptor() const { return socket_.descriptor(); }
    /// Sends what it can, and the rest with the next flush(). False: the connection is gone.
    bool send(std::string_view bytes);
    bool flush();
    /// Appends what has come to `heard`. False: the connection is gone.
    bool receive();

    std::string heard;

private:
    Link(const Endpoint& to, const std::shared_ptr<const TlsKeys>& keys, int timeout_ms)
        : socket_(to, keys, {timeout_ms}) {}
    /// How many of the bytes were sent; below 0: the connection is gone.
    long write(std::string_view bytes);

    client::Socket socket_;
    std::string unsent_;
};

}  // namespace ashlar::cli::bench
