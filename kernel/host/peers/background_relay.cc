#include "host/peers/background_relay.h"

#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "host/os/clocks.h"
#include "host/security/port_security.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

using boost::system::error_code;

/// Larger buffers are freed once they are empty: most messages are small, and there may be a thousand connections.
constexpr std::size_t idle_bytes = 8 * 1024;

}  // namespace

BackgroundRelay::BackgroundRelay(Socket node, std::unique_ptr<TlsSession> session, Socket zeromq, Ended ended)
    : node_(std::move(node)), zeromq_(std::move(zeromq)), session_(std::move(session)), ended_(std::move(ended)) {
    if (session_) proven_name_ = session_->peer().certificate.name;
}

void BackgroundRelay::start() {
    error_code ignored;
    node_.non_blocking(true, ignored);
    zeromq_.non_blocking(true, ignored);
    // The peer may have sent data together with the end of its handshake.
    if (session_ && (!convert(inward_, {}) || !flush(inward_))) return;
    go_on(inward_);
    go_on(outward_);
}

void BackgroundRelay::close() {
    is_open_ = false;
    ended_ = nullptr;
    error_code ignored;
    node_.close(ignored);
    zeromq_.close(ignored);
}

void BackgroundRelay::finish(Instant until) {
    while (is_open_ && flush(outward_)) {
        const bool waits = !outward_.unsent.empty();
        pollfd wanted{(waits ? node_ : zeromq_).native_handle(), static_cast<short>(waits ? POLLOUT : POLLIN), 0};
        const std::int64_t left_ms = std::max<std::int64_t>((until - steady_now()).us / 1000, 0);
        if (::poll(&wanted, 1, static_cast<int>(left_ms)) != 1) break;
        if (!waits) read_input(outward_);
    }
    close();
}

void BackgroundRelay::end(const std::string& why) {
    if (!is_open_) return;
    is_open_ = false;
    if (session_) send_close_notify(*session_, node_.native_handle());
    error_code ignored;
    node_.close(ignored);
    if (!ended_) return close();
    const Ended ended = std::move(ended_);
    ended(why);
}

void BackgroundRelay::go_on(Way& way) {
    if (!is_open_) return;
    const bool waits = !way.unsent.empty();
    Socket& socket = waits ? way.to : way.from;
    socket.async_wait(waits ? Socket::wait_write : Socket::wait_read,
                      [self = shared_from_this(), &way](const error_code& error) {
                          if (!self->is_open_) return;
                          if (error) return self->end(kit::text("connection lost: ", error.message()));
                          if (way.unsent.empty()) self->read_input(way);
                          if (self->is_open_ && self->flush(way)) self->go_on(way);
                      });
}

void BackgroundRelay::read_input(Way& way) {
    static thread_local std::array<char, relay_bytes> received;
    const ssize_t got = ::recv(way.from.native_handle(), received.data(), received.size(), MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (got < 0) return end(kit::text("connection lost: ", std::strerror(errno)));
    if (got == 0) return end(&way == &inward_ ? "closed by the other node" : "closed by this node");
    convert(way, View(received.data(), static_cast<std::size_t>(got)));
}

/// Encrypts or decrypts `received` into `way.unsent`. Returns false if the connection has ended.
bool BackgroundRelay::convert(Way& way, View received) {
    if (!session_) {
        way.unsent.assign(received);
        return true;
    }
    if (&way == &outward_) {
        if (session_->write(received, way.unsent)) return true;
        end(session_->why());
        return false;
    }
    static thread_local std::array<char, relay_bytes + TlsSession::more_room> plain;
    const TlsSession::Plain read = session_->read(received, plain);
    way.unsent.assign(plain.data(), read.bytes);
    if (!read.ended && !read.failed) return true;
    flush(way);
    end(read.failed ? session_->why() : "closed by the other node");
    return false;
}

/// Sends as much of `way.unsent` as the socket accepts. Returns false if the connection has ended.
bool BackgroundRelay::flush(Way& way) {
    while (way.sent < way.unsent.size()) {
        const ssize_t n = ::send(way.to.native_handle(), way.unsent.data() + way.sent, way.unsent.size() - way.sent,
                                 MSG_DONTWAIT | MSG_NOSIGNAL);
        if (n < 0 && errno == EINTR) continue;
        if (n < 0 && errno == EAGAIN) return true;
        if (n < 0) {
            end(kit::text("connection lost: ", std::strerror(errno)));
            return false;
        }
        way.sent += static_cast<std::size_t>(n);
        way.sent_in_all += static_cast<std::uint64_t>(n);
    }
    way.sent = 0;
    way.unsent.clear();
    if (way.unsent.capacity() > idle_bytes) Bytes().swap(way.unsent);
    return true;
}

}  // namespace ashlar::host
