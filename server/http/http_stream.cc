#include "server/http/http_stream.h"

#include <sys/socket.h>

#include <cerrno>

#include "host/security/port_security.h"

namespace ashlar::server {

bool HttpStream::open(boost::asio::ip::tcp::socket& socket, std::unique_ptr<host::TlsSession> tls) {
    tls_ = std::move(tls);
    // The session may hold bytes that arrived together with the end of the handshake.
    may_have_input_ = tls_ != nullptr;
    return socket_.open(socket);
}

void HttpStream::note_events(std::uint32_t events) {
    if ((events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0) has_hung_up_ = true;
    if ((events & ~std::uint32_t{EPOLLOUT}) != 0) may_have_input_ = true;
}

bool HttpStream::receive(View& bytes) {
    Bytes& scratch = context_.scratch;
    const ssize_t got = ::recv(socket_.get(), scratch.data(), scratch.size(), MSG_DONTWAIT);
    if (got < 0) {
        may_have_input_ = errno == EINTR;
        return errno == EAGAIN || errno == EINTR;
    }
    bytes = View(scratch.data(), static_cast<std::size_t>(got));
    // A short read has drained the socket, and epoll will report the next bytes.
    may_have_input_ = has_hung_up_ || bytes.size() == scratch.size();
    if (got == 0) has_input_ended_ = true;
    context_.received.add(got);
    return true;
}

bool HttpStream::read(Bytes& to) {
    View bytes;
    if (!receive(bytes)) return false;
    if (tls_) {
        const host::TlsSession::Plain plain = tls_->read(bytes, context_.plain_scratch);
        if (plain.failed) return false;
        if (plain.ended) has_input_ended_ = true;
        bytes = View(context_.plain_scratch.data(), plain.bytes);
    }
    to.append(bytes);
    return true;
}

bool HttpStream::discard_input() {
    View ignored;
    return receive(ignored);
}

bool HttpStream::queue(Bytes text) {
    if (tls_) return tls_->write(text, out_);
    if (out_.empty())
        out_ = std::move(text);
    else
        out_ += text;
    return true;
}

bool HttpStream::flush() {
    while (sent_ < out_.size()) {
        const ssize_t count = ::send(socket_.get(), out_.data() + sent_, unsent_bytes(), MSG_DONTWAIT | MSG_NOSIGNAL);
        if (count < 0 && errno == EINTR) continue;
        if (count < 0) return errno == EAGAIN;
        sent_ += static_cast<std::size_t>(count);
        context_.sent.add(count);
    }
    Bytes().swap(out_);
    sent_ = 0;
    return true;
}

void HttpStream::shut_down_sending() {
    if (tls_) host::send_close_notify(*tls_, socket_.get());
    (void)::shutdown(socket_.get(), SHUT_WR);
}

void HttpStream::close() {
    socket_.close();
    Bytes().swap(out_);
    sent_ = 0;
}

}  // namespace ashlar::server
