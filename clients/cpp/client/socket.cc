#include "client/socket.h"

#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstring>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "client/addresses.h"
#include "client/fault.h"

namespace ashlar::client {

// This constructor delegates to another one, so that the destructor runs and closes the descriptor if connecting
// throws.
Socket::Socket(const Endpoint& to, const std::shared_ptr<const TlsKeys>& keys, Timeout limit) : Socket() {
    timeout = limit.for_connecting();
    connect(to);
    timeout = limit;
    const int yes = 1;
    ::setsockopt(descriptor_, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    if (keys)
        tls_ = tls_handshake(descriptor_, to.host, *TlsKeys::newest(keys), [this](bool to_write) { wait(to_write); });
}

Socket::~Socket() {
    // A forked child may have closed this descriptor and reused its number for another file. In a child, close the
    // descriptor only if it still refers to our socket.
    if (descriptor_ >= 0 && (!is_inherited() || (identity_ && identity_ == identity_of(descriptor_))))
        ::close(descriptor_);
}

Socket::Identity Socket::identity_of(int descriptor) {
    struct stat facts {};
    return ::fstat(descriptor, &facts) == 0 ? Identity({facts.st_dev, facts.st_ino}) : std::nullopt;
}

bool Socket::is_inherited() const {
    return process_ != ::getpid();
}

void Socket::connect(const Endpoint& to) {
    process_ = ::getpid();
    int error = EADDRNOTAVAIL;
    for (const std::string& address : to.addresses.empty() ? resolve(to.host) : to.addresses) {
        addrinfo wish{}, *found = nullptr;
        wish.ai_socktype = SOCK_STREAM;
        wish.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
        if (::getaddrinfo(address.c_str(), std::to_string(to.port).c_str(), &wish, &found) != 0) continue;
        const std::shared_ptr<addrinfo> one(found, ::freeaddrinfo);
        if (descriptor_ >= 0) ::close(descriptor_);
        descriptor_ = ::socket(one->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        error = descriptor_ >= 0 && ::connect(descriptor_, one->ai_addr, one->ai_addrlen) == 0 ? 0 : errno;
        socklen_t size = sizeof error;
        if (error == EINPROGRESS && is_ready(true)) ::getsockopt(descriptor_, SOL_SOCKET, SO_ERROR, &error, &size);
        if (error != 0) continue;
        identity_ = identity_of(descriptor_);
        return;
    }
    throw Fault(Fault::Kind::unreachable, error == EINPROGRESS ? "no answer" : std::strerror(error));
}

bool Socket::is_ready(bool to_write) const {
    const auto end = std::min(timeout.deadline, Clock::now() + std::chrono::milliseconds(timeout.silence_ms));
    pollfd watched{descriptor_, static_cast<short>(to_write ? POLLOUT : POLLIN), 0};
    while (true) {
        const auto left_ms = std::chrono::ceil<std::chrono::milliseconds>(end - Clock::now()).count();
        const bool is_last = timeout.is_cancelled == nullptr || left_ms <= 100;
        const int ready = ::poll(&watched, 1, is_last ? static_cast<int>(std::max<std::int64_t>(left_ms, 0)) : 100);
        if (ready > 0 || (ready == 0 ? is_last : errno != EINTR)) return ready > 0;
        if (timeout.is_cancelled != nullptr && (*timeout.is_cancelled)()) return false;
    }
}

void Socket::wait(bool to_write) const {
    if (!is_ready(to_write)) throw Fault(Fault::Kind::timed_out, "no answer");
}

bool Socket::is_closed_by_peer() const {
    pollfd watched{descriptor_, POLLRDHUP, 0};
    return ::poll(&watched, 1, 0) > 0;
}

long Socket::tls_result(int result) const {
    if (result > 0) return result;
    const int error = SSL_get_error(tls_.get(), result);
    ERR_clear_error();
    return error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE ? 0 : -1;
}

long Socket::read_some(std::span<char> bytes) {
    if (tls_) ERR_clear_error();
    if (tls_) return tls_result(SSL_read(tls_.get(), bytes.data(), static_cast<int>(bytes.size())));
    const long got = ::recv(descriptor_, bytes.data(), bytes.size(), 0);
    return got > 0 ? got : got < 0 && errno == EAGAIN ? 0 : -1;
}

long Socket::write_some(std::string_view bytes) {
    if (tls_) ERR_clear_error();
    if (tls_) return tls_result(SSL_write(tls_.get(), bytes.data(), static_cast<int>(bytes.size())));
    const long sent = ::send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    return sent < 0 && errno == EAGAIN ? 0 : sent;
}

void Socket::read(std::span<char> bytes) {
    while (!bytes.empty()) {
        const long got = read_some(bytes);
        if (got < 0) throw Fault(Fault::Kind::lost, "the connection was lost while reading");
        if (got == 0) wait(false);
        bytes = bytes.subspan(static_cast<std::size_t>(got));
    }
}

void Socket::write(std::string_view bytes) {
    while (!bytes.empty()) {
        const long sent = write_some(bytes);
        if (sent < 0) throw Fault(Fault::Kind::lost, "the connection was lost while writing");
        if (sent == 0) wait(true);
        bytes.remove_prefix(static_cast<std::size_t>(sent));
    }
}

}  // namespace ashlar::client
