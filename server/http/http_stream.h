// The bytes of one HTTP connection. The stream reads and writes a socket that the reactor watches, without blocking,
// and encrypts if the client uses TLS. Use the class only on the event loop.
#pragma once

#include <memory>

#include "ashlar/host.h"
#include "host/event_loop/watched_socket.h"
#include "host/security/tls_session.h"

namespace ashlar::server {

/// What the streams of one server share.
struct HttpStreamContext {
    static constexpr std::size_t read_bytes = 16 * 1024;

    host::Reactor& reactor;
    Meter::Counter& received;
    Meter::Counter& sent;
    // The buffers of one read, before and after decryption.
    Bytes scratch = Bytes(read_bytes, '\0');
    Bytes plain_scratch = Bytes(read_bytes + host::TlsSession::more_room, '\0');
};

class HttpStream {
public:
    /// `events` must pass the socket's events on to note_events().
    HttpStream(HttpStreamContext& context, host::SocketEvents& events)
        : context_(context), socket_(context.reactor, events) {}

    /// Takes over the socket. `tls` is null for a plaintext connection. Returns false on failure.
    bool open(boost::asio::ip::tcp::socket& socket, std::unique_ptr<host::TlsSession> tls);
    bool is_open() const { return socket_.is_open(); }
    int descriptor() const { return socket_.get(); }
    const host::TlsSession* tls() const { return tls_.get(); }
    void note_events(std::uint32_t events);

    /// Whether read() may find bytes or the end of the input. If not, the reactor reports the next arrival.
    bool may_have_input() const { return may_have_input_; }
    /// Whether the client has closed its sending side and everything has been read. It may still await a response.
    bool has_input_ended() const { return has_input_ended_; }
    /// Whether the client has closed its sending side, although some of its input may be unread.
    bool has_hung_up() const { return has_hung_up_ || has_input_ended_; }
    /// Reads the socket once and appends the plaintext to `to`. Returns false if the connection has failed.
    bool read(Bytes& to);
    /// Like read(), but drops the bytes.
    bool discard_input();

    /// Queues `text` for flush(). Returns false if the connection has failed.
    bool queue(Bytes text);
    /// Sends as much as the socket accepts. Returns false if the connection has failed.
    bool flush();
    std::size_t unsent_bytes() const { return out_.size() - sent_; }
    /// The memory that the queued output occupies.
    std::size_t queued_bytes() const { return out_.size(); }
    /// Tells the client that nothing more will be sent.
    void shut_down_sending();
    void close();

private:
    /// Reads the socket once. The bytes are valid until any stream reads again.
    bool receive(View& bytes);

    HttpStreamContext& context_;
    host::WatchedSocket socket_;
    std::unique_ptr<host::TlsSession> tls_;
    Bytes out_;  ///< The bytes from offset sent_ on have not been sent yet.
    std::size_t sent_ = 0;
    bool may_have_input_ = false;
    bool has_hung_up_ = false;  ///< Reading will reach the end of the input, which epoll does not report again.
    bool has_input_ended_ = false;
};

}  // namespace ashlar::server
