#include "host/security/handshakes.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "host/net/bound_port.h"

namespace ashlar::host {
namespace {

constexpr Duration look_each = milliseconds(250);
constexpr std::size_t handshake_read_bytes = 16 * 1024;
constexpr const char* lost = "the connection was lost during the TLS handshake";

}  // namespace

Handshake::Handshake(Handshakes& all, boost::asio::ip::tcp::socket& socket, std::shared_ptr<const TlsKeys> keys,
                     Ended ended, TlsSession::Side side)
    : all_(all), socket_(&socket), keys_(std::move(keys)), ended_(std::move(ended)), side_(side) {
    boost::system::error_code gone;
    address_ = remote_address(socket, gone);
}

void Handshake::abandon() {
    if (socket_ == nullptr) return;
    socket_ = nullptr;
    ended_ = nullptr;
    all_.leave(*this);
}

void Handshake::end(const std::string& why) {
    if (socket_ == nullptr) return;
    const Ended ended = std::move(ended_);
    const auto self = shared_from_this();
    abandon();
    ended(why.empty() ? std::move(session_) : nullptr, why);
}

/// Starts the handshake once it has been admitted.
void Handshake::enter() {
    side_ == TlsSession::Side::connects ? all_.run(shared_from_this()) : read();
}

void Handshake::read() {
    silent_since_ = all_.reactor_.now().steady;
    socket_->async_wait(boost::asio::ip::tcp::socket::wait_read,
                        [self = shared_from_this()](const boost::system::error_code& error) {
                            if (self->socket_ == nullptr) return;
                            if (error) return self->end(lost);
                            self->run();
                        });
}

void Handshake::run() {
    std::array<char, handshake_read_bytes> into;
    const ssize_t got = ::recv(socket_->native_handle(), into.data(), into.size(), MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return read();
    if (got <= 0) return end("the peer closed the connection during the TLS handshake");
    silent_since_ = no_silence;
    received_.assign(into.data(), static_cast<std::size_t>(got));
    all_.run(shared_from_this());
}

void Handshake::stepped() {
    if (socket_ == nullptr) return;
    Bytes().swap(received_);
    sent_ = 0;
    send();
}

/// Sends the pending output. A few KB fit into the buffer of a new socket, but a long certificate chain may not.
void Handshake::send() {
    while (sent_ < out_.size()) {
        const ssize_t sent =
            ::send(socket_->native_handle(), out_.data() + sent_, out_.size() - sent_, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (sent < 0 && errno == EINTR) continue;
        if (sent < 0 && errno == EAGAIN) return await_room();
        if (sent < 0) return end(result_ == TlsSession::Shake::failed ? session_->why() : lost);
        sent_ += static_cast<std::size_t>(sent);
    }
    Bytes().swap(out_);
    if (result_ == TlsSession::Shake::failed) return end(session_->why());
    if (result_ == TlsSession::Shake::done) return end({});
    read();
}

void Handshake::await_room() {
    silent_since_ = all_.reactor_.now().steady;
    socket_->async_wait(boost::asio::ip::tcp::socket::wait_write,
                        [self = shared_from_this()](const boost::system::error_code& error) {
                            if (self->socket_ == nullptr) return;
                            if (error) return self->end(lost);
                            self->silent_since_ = no_silence;
                            self->send();
                        });
}

Handshakes::Handshakes(Reactor& reactor, HandshakeLimits limits)
    : reactor_(reactor), limits_(limits), timer_(reactor), thread_(reactor, "tls", step, [](const auto& all) {
          for (const auto& one : all) one->stepped();
      }) {}

std::shared_ptr<Handshake> Handshakes::begin(boost::asio::ip::tcp::socket& socket, std::shared_ptr<const TlsKeys> keys,
                                             Handshake::Ended ended, TlsSession::Side side) {
    std::shared_ptr<Handshake> one(new Handshake(*this, socket, std::move(keys), std::move(ended), side));
    Line& line = lines_[one->address_];
    line.waiting.push_back(one);
    ++waiting_;
    queue(one->address_, line);
    admit();
    return one;
}

void Handshakes::queue(const boost::asio::ip::address& address, Line& line) {
    if (line.has_turn || line.waiting.empty() || line.inside >= limits_.places_per_address) return;
    line.has_turn = true;
    turns_.push_back(address);
}

void Handshakes::admit() {
    while (inside_.size() < limits_.places && !turns_.empty()) {
        const boost::asio::ip::address address = turns_.front();
        turns_.pop_front();
        Line& line = lines_[address];
        line.has_turn = false;
        if (line.waiting.empty()) {  // All queued handshakes of this address were abandoned.
            if (line.inside == 0) lines_.erase(address);
            continue;
        }
        // Admit the newest handshake first. Under overload, the clients that have waited longest are about to time out.
        const std::shared_ptr<Handshake> one = std::move(line.waiting.back());
        line.waiting.pop_back();
        --waiting_;
        ++line.inside;
        one->has_place_ = true;
        inside_.push_back(one);
        queue(address, line);
        one->enter();
    }
    if (waiting_ != 0 && !is_looking_) look_for_silence();
}

/// Schedules a check that aborts stalled handshakes if other handshakes are queued.
void Handshakes::look_for_silence() {
    is_looking_ = true;
    const Instant due = reactor_.now().steady + look_each;
    timer_.after(look_each, [this, due] {
        is_looking_ = false;
        if (waiting_ == 0) return;
        const Instant now = reactor_.now().steady;
        // Time during which the event loop itself was stalled does not count against the clients.
        const Duration stood = std::max(now, due) - due;
        const std::vector<std::shared_ptr<Handshake>> all = inside_;
        for (const auto& one : all) {
            if (one->silent_since_ == Handshake::no_silence) continue;
            one->silent_since_ = std::min(one->silent_since_ + stood, now);
            if (now - one->silent_since_ >= limits_.silence)
                one->end("the client stalled during its TLS handshake while other handshakes were waiting");
        }
        admit();
    });
}

void Handshakes::leave(Handshake& one) {
    const auto found = lines_.find(one.address_);
    Line& line = found->second;
    if (one.has_place_) {
        --line.inside;
        std::erase_if(inside_, [&](const auto& each) { return each.get() == &one; });
    } else {
        waiting_ -= std::erase_if(line.waiting, [&](const auto& each) { return each.get() == &one; });
    }
    queue(found->first, line);
    if (line.inside == 0 && line.waiting.empty() && !line.has_turn) lines_.erase(found);
    admit();
}

void Handshakes::run(const std::shared_ptr<Handshake>& one) {
    if (!thread_.add(one)) one->end("cannot start a thread for TLS handshakes");
}

/// Advances a handshake with the bytes received. Runs on the handshake thread.
void Handshakes::step(const std::shared_ptr<Handshake>& one) {
    if (!one->session_) one->session_ = std::make_unique<TlsSession>(one->keys_, one->side_);
    one->result_ = one->session_->shake(one->received_, one->out_);
}

}  // namespace ashlar::host
