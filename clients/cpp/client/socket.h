// A TCP connection with optional TLS. Thrift's sockets are of no use in a library: they print diagnostics, raise
// SIGPIPE with TLS, wait for ever in a handshake, and shut down the parent's connection when a forked child destroys
// them.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <span>
#include <utility>

#include "client/endpoint.h"
#include "client/tls_handshake.h"

namespace ashlar::client {

using Clock = std::chrono::steady_clock;

class Socket {
public:
    /// An operation times out when the node has been silent for `silence_ms`, or at the deadline.
    struct Timeout {
        std::int64_t silence_ms = 0;
        Clock::time_point deadline = Clock::time_point::max();
        std::int64_t connect_ms = silence_ms;  ///< Replaces `silence_ms` while the TCP connection is being established.
        /// If set, a wait calls this ten times a second, and times out when it returns true.
        const std::function<bool()>* is_cancelled = nullptr;

        Timeout for_connecting() const { return {connect_ms, deadline, connect_ms, is_cancelled}; }
    };

    /// Connects to the first address of the node that accepts. This, read() and write() throw a Fault if they fail.
    Socket(const Endpoint& to, const std::shared_ptr<const TlsKeys>& keys, Timeout limit);
    Socket(const Socket&) = delete;
    ~Socket();

    void read(std::span<char> bytes);
    void write(std::string_view bytes);
    /// These never block. They return the number of bytes, which may be 0, or -1 if the connection has ended.
    long read_some(std::span<char> bytes);
    long write_some(std::string_view bytes);

    bool is_closed_by_peer() const;
    /// Whether this process is a forked child of the one that connected. It must then not use the connection.
    bool is_inherited() const;
    int descriptor() const { return descriptor_; }
    SSL* tls() const { return tls_.get(); }

    Timeout timeout;

private:
    /// The device and the inode of an open file.
    using Identity = std::optional<std::pair<std::uint64_t, std::uint64_t>>;
    static Identity identity_of(int descriptor);

    Socket() = default;
    void connect(const Endpoint& to);
    bool is_ready(bool to_write) const;
    void wait(bool to_write) const;
    long tls_result(int result) const;

    int descriptor_ = -1;
    int process_ = 0;
    Identity identity_;
    std::shared_ptr<SSL> tls_;
};

}  // namespace ashlar::client
