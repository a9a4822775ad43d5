// A connection that is non-blocking once it is open. Not thread-safe.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "connection/library.h"

namespace ashlar::cli::bench {

class Link {
public:
    /// Blocks until the connection is open, for at most `timeout_ms`.
    static Result<std::unique_ptr<Link>> open(const Endpoint& to, std::shared_ptr<const TlsKeys> keys, int timeout_ms);

    int descriptor() const { return socket_.descriptor(); }
    /// Sends as much as possible, and keeps the rest for flush(). Returns false if the connection is lost.
    bool send(std::string_view bytes);
    bool flush();
    /// Appends the available bytes to `received`. Returns false if the connection is lost.
    bool receive();

    std::string received;

private:
    Link(const Endpoint& to, const std::shared_ptr<const TlsKeys>& keys, int timeout_ms)
        : socket_(to, keys, {timeout_ms}) {}
    /// Returns the number of bytes sent, or a negative number if the connection is lost.
    long write(std::string_view bytes);

    client::Socket socket_;
    std::string unsent_;
};

}  // namespace ashlar::cli::bench
