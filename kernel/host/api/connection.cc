#include "host/api/connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <utility>

#include "host/api/listener.h"
#include "host/net/bound_port.h"
#include "host/net/receive_age.h"
#include "host/os/clocks.h"
#include "host/thrift/message_header.h"
#include "kit/text.h"
#include "port/turn.h"

namespace ashlar::host {
namespace {

/// If the client has not read this many bytes of replies, no more of its requests are read.
constexpr std::size_t unsent_pause = 1 << 20;
/// How many requests of one connection are served before other connections get their turn.
constexpr std::size_t requests_in_a_row = 32;
/// Larger buffers are freed once they are empty.
constexpr std::size_t keep_bytes = 64 * 1024;
/// Buffers that grow by this much count as one request towards the length of a turn.
constexpr std::size_t bytes_per_cost = 32 * 1024;
/// A connection that is idle for this long frees its buffers.
constexpr Duration buffers_rest = seconds(1);
/// A connection that exceeds a limit stays open for this long, so that its first call can be answered with the reason.
constexpr Duration turned_away_patience = seconds(1);
/// While the memory budget is exhausted, a client that reads nothing for this long loses its connection.
constexpr Duration stuck_patience = seconds(1);
/// The size of the length prefix of a frame.
constexpr std::size_t prefix_bytes = 4;

/// Sends a TCP acknowledgement at once. Many client libraries send a frame's length separately, and Nagle's algorithm
/// then holds back the rest until the length is acknowledged, which Linux would delay by 40 ms.
void acknowledge_now(int descriptor) {
    const int now = 1;
    (void)::setsockopt(descriptor, IPPROTO_TCP, TCP_QUICKACK, &now, sizeof now);
}

/// Whether the client has taken data lately. A socket with a large buffer can stay unwritable for seconds meanwhile.
bool is_draining(int descriptor) {
    tcp_info info{};
    // An emulator such as QEMU reports success without filling in this field, which must not count as progress.
    info.tcpi_last_data_sent = UINT32_MAX;
    socklen_t size = sizeof info;
    return ::getsockopt(descriptor, IPPROTO_TCP, TCP_INFO, &info, &size) == 0 &&
           milliseconds(info.tcpi_last_data_sent) < stuck_patience;
}

port::Rejection no_buffers(std::size_t bytes) {
    return fail(Code::overloaded, kit::text("the node has no memory for a request of ", bytes,
                                            " bytes now (limits.buffer_bytes): retry later, or send smaller requests"));
}

void free_buffer(Bytes& buffer) {
    Bytes().swap(buffer);
}

}  // namespace

Connection::Connection(Listener& listener, boost::asio::ip::tcp::socket socket)
    : listener_(listener), new_socket_(std::move(socket)), socket_(listener.shared().reactor, *this) {
    boost::system::error_code gone;
    address_ = remote_address(new_socket_, gone);
    user_.address = address_.to_string();
    moments_.opened = moments_.active = listener_.shared().reactor.now().steady;
}

void Connection::socket_ready(std::uint32_t events) {
    const std::shared_ptr<Connection> self = shared_from_this();
    if ((events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0) is_.hung_up = true;
    if ((events & EPOLLOUT) != 0 && is_.writing) {
        is_.writing = false;
        touch();
    }
    if ((events & ~std::uint32_t{EPOLLOUT}) == 0) return;
    is_.arrived = true;
    if (is_.reading) read_ready();
}

std::uint64_t Connection::open_slot(port::Ticket ticket) {
    slots_.push_back(Slot{ticket, false, {}});
    return first_slot_ + slots_.size() - 1;
}

Bytes& Connection::slot_buffer(std::uint64_t slot) {
    return slot == first_slot_ ? out_ : slots_[static_cast<std::size_t>(slot - first_slot_)].reply;
}

bool Connection::reserve_reply(std::uint64_t slot, std::size_t bytes) {
    if (bytes <= keep_bytes) return true;
    BufferBudget& budget = listener_.shared().budget;
    if (!budget.fits_reply(bytes)) {
        budget.short_until = listener_.shared().reactor.now().steady + stuck_patience;
        return false;
    }
    Bytes& buffer = slot_buffer(slot);
    buffer.reserve(buffer.size() + bytes);
    reserved_ += bytes;
    return true;
}

void Connection::finish_slot(std::uint64_t slot) {
    Slot& finished = slots_[static_cast<std::size_t>(slot - first_slot_)];
    finished.ready = true;
    slot_bytes_ += finished.reply.size();
    if (slot == first_slot_) {
        slots_.pop_front();
        ++first_slot_;
        for (; !slots_.empty() && slots_.front().ready; slots_.pop_front(), ++first_slot_) {
            slot_bytes_ -= slots_.front().reply.size();
            out_ += slots_.front().reply;
        }
    }
    // The next large reply may be ready before this turn ends.
    if (reserved_ != 0) account();
    touch();
}

void Connection::touch() {
    if (is_.dirty) return;
    is_.dirty = true;
    listener_.at_turn_end(shared_from_this());
}

bool Connection::may_accept_request() const {
    // While the memory budget is exhausted, a client gets one reply at a time.
    if (listener_.shared().budget.met() && (!slots_.empty() || out_.size() != sent_)) return false;
    return !is_.closed && slots_.size() < listener_.limits().pipeline_depth && out_.size() - sent_ < unsent_pause;
}

void Connection::await_input() {
    if (is_.reading || is_.closed || is_.ended || !is_watched() || !may_accept_request()) return;
    if (is_.behind) return resume_later();
    // While the memory budget is exhausted, stop reading a partly received request, or reject it if it is large.
    if (listener_.shared().budget.met() && in_.size() > keep_bytes) return resume_later();
    if (listener_.shared().budget.met() && !in_.empty()) return;
    is_.reading = true;
    if (!is_.arrived) return;
    listener_.shared().reactor.post([self = shared_from_this()] {
        if (self->is_.reading && self->is_.arrived && !self->is_.closed) self->read_ready();
    });
}

void Connection::read_ready() {
    is_.reading = false;
    if (threaded_ != nullptr) return read_inbox();
    if (is_.tls_ended) return end_of_input();
    Bytes& scratch = listener_.scratch();
    ssize_t n = ::recv(socket_.get(), scratch.data(), scratch.size(), MSG_DONTWAIT);
    // A short read has drained the socket, and epoll will report the next bytes.
    is_.arrived = is_.hung_up || n == static_cast<ssize_t>(scratch.size()) || (n < 0 && errno == EINTR);
    if (n < 0 && (errno == EAGAIN || errno == EINTR)) return await_input();
    if (n < 0) return close(CloseReason::error);
    if (n == 0) return end_of_input();
    note_read();
    listener_.received(static_cast<std::size_t>(n));
    handle_received(View(scratch.data(), static_cast<std::size_t>(n)));
}

void Connection::note_read() {
    Reactor& reactor = listener_.shared().reactor;
    const Instant now = reactor.now().steady;
    reactor.stalls().serves_request();
    unread_.earlier = unread_.last = Duration{0};
    if (reactor.stalls().may_have_backlog()) measure_backlog(now, reactor.stalls());
    moments_.active = now;
}

void Connection::measure_backlog(Instant now, const StallWatch& stalls) {
    Duration age = receive_age(descriptor());
    // Subtract the time since this turn of the event loop began, which the request's latency already includes.
    if (age.us != 0) age = std::max(age - (steady_now() - now), Duration{0});
    // Cap the wait at the time since the connection was last active, because older data was left unread on purpose. A
    // new connection has no such cap, since its data may have arrived before it was accepted.
    const Duration most = is_.first_taken ? now - moments_.active : std::max(age, stalls.backlog_age());
    unread_.last = std::min(age, most);
    unread_.earlier = std::min(std::max(age, stalls.backlog_age()), most);
}

void Connection::introduce(View library, std::int32_t api_version, bool omits_newest_value) {
    constexpr std::size_t library_bytes_max = 64;
    if (!library.empty()) user_.library.assign(library.substr(0, library_bytes_max));
    if (api_version != 0) user_.api_version = api_version;
    if (omits_newest_value) user_.omits_newest_value = true;
    user_.client_number = 0;
}

void Connection::handle_received(View received) {
    TlsSession::Plain plain;
    if (tls_) {
        Bytes& scratch = listener_.plain_scratch();
        plain = tls_->read(received, scratch);
        if (plain.failed) {
            listener_.tell(*this, tls_->why());
            return close(CloseReason::tls_failed);
        }
        received = View(scratch.data(), plain.bytes);
    }
    consume(received);
    account();
    // Treat close_notify like the socket's end-of-file, which is handled after the requests that arrived with it.
    if (plain.ended) is_.tls_ended = is_.arrived = true;
    await_input();
}

/// Schedules the remaining buffered requests to be handled after the other tasks that are ready.
void Connection::resume_later() {
    if (is_.going_on) return;
    is_.going_on = true;
    listener_.shared().reactor.post([self = shared_from_this()] {
        self->is_.going_on = false;
        if (self->is_.closed) return;
        self->consume({});
        self->account();
        self->await_input();
    });
}

void Connection::consume(View received) {
    if (is_.refused) return;
    if (unwanted_ != 0) {
        const std::size_t passed = std::min(unwanted_, received.size());
        unwanted_ -= passed;
        received.remove_prefix(passed);
        if (unwanted_ != 0) return;
        is_.frame_open = false;
    }
    if (in_.empty()) {
        std::size_t taken = handle_frames(received);
        if (is_.closed) return;
        in_.assign(received.substr(taken));
    } else {
        in_.append(received);
        std::size_t taken = handle_frames(in_);
        if (is_.closed) return;
        in_.erase(0, taken);
    }
    if (in_.empty() && in_.capacity() > keep_bytes) free_buffer(in_);
}

std::size_t Connection::handle_frames(View data) {
    std::size_t taken = 0;
    const Reactor& reactor = listener_.shared().reactor;
    is_.behind = false;
    if (user_.expires.us != 0 && user_.expires <= listener_.shared().reactor.now().wall) security_changed();
    for (std::size_t n = 0; taken < data.size(); ++n) {
        if (!may_accept_request() || n == requests_in_a_row || (n != 0 && reactor.full())) {
            is_.behind = true;
            return taken;
        }
        View rest = data.substr(taken);
        FrameCut cut = cut_frame(rest, listener_.limits().frame_bytes);
        // The fifth byte must be a Thrift protocol ID. Checking it rejects garbage without awaiting a whole frame.
        bool noise =
            rest.size() > 4 && static_cast<std::uint8_t>(rest[4]) != 0x80 && static_cast<std::uint8_t>(rest[4]) != 0x82;
        if (cut.state == FrameCut::State::refused || noise) {
            if (!is_.first_taken && begins_tls(rest)) listener_.refuse_tls(*this, descriptor());
            close(CloseReason::malformed);
            return taken;
        }
        const bool has_header = rest.size() >= prefix_bytes + header_bytes_max;
        if (refusal_ && (has_header || cut.state == FrameCut::State::whole))
            return taken + refuse_all(rest, cut.frame_bytes);
        const bool lacks_buffers =
            cut.state == FrameCut::State::partial && rest.size() > keep_bytes && listener_.shared().budget.met();
        if (lacks_buffers || (cut.state == FrameCut::State::too_long && has_header)) {
            const std::size_t bytes = cut.frame_bytes - prefix_bytes;
            const std::size_t passed =
                reject_request(rest, cut.frame_bytes, lacks_buffers ? no_buffers(bytes) : too_long(bytes));
            taken += passed;
            if (passed == 0) return taken;
            continue;
        }
        if (cut.state == FrameCut::State::partial || cut.state == FrameCut::State::too_long) {
            if (!is_.frame_open) moments_.frame_began = moments_.active;
            is_.frame_open = true;
            acknowledge_now(descriptor());
            return taken;
        }
        is_.frame_open = false;
        taken += cut.frame_bytes;
        unread_.current = taken < data.size() ? unread_.earlier : unread_.last;
        if (!listener_.shared().handler.take(*this, cut.payload)) {
            close(CloseReason::malformed);
            return taken;
        }
        is_.first_taken = true;
        if (is_.refused) return data.size();
    }
    return taken;
}

port::Rejection Connection::too_long(std::size_t bytes) const {
    return port::reject(
        Code::invalid_request, wire::Reason::request_too_large,
        kit::text("the request has ", bytes, " bytes, but the limit is ", listener_.limits().frame_bytes,
                  " (limits.frame_bytes): split it into smaller requests"));
}

/// Answers a request with an error and discards it. The rest of the request must still be read, or the client would
/// never get to read the answer. Returns how many bytes of `frame` were consumed, or 0 if it is not a valid call.
std::size_t Connection::reject_request(View frame, std::size_t frame_bytes, const port::Rejection& why) {
    if (!listener_.shared().handler.refuse_call(*this, frame.substr(prefix_bytes), why)) {
        close(CloseReason::malformed);
        return 0;
    }
    is_.first_taken = true;
    const std::size_t here = std::min(frame_bytes, frame.size());
    unwanted_ = frame_bytes - here;
    is_.frame_open = unwanted_ != 0;
    moments_.frame_began = moments_.active;
    return here;
}

/// Answers a rejected client's next call with the error refusal_, and ends the connection once that has been read.
std::size_t Connection::refuse_all(View frame, std::size_t frame_bytes) {
    if (reject_request(frame, frame_bytes, *refusal_) == 0) return 0;
    if (!is_.turned_away) listener_.tell(*this, refusal_->error.detail);
    is_.refused = true;
    is_.frame_open = false;
    return frame.size();
}

void Connection::end_of_input() {
    // A rejected client is closed only once its error is sent. With an I/O thread, the error may still be in out_.
    if (is_.refused && slots_.empty() && (threaded_ == nullptr || out_.empty())) return close(CloseReason::refused);
    is_.ended = true;
    // The client closed its sending side: answer its pending requests, then close.
    if (is_quiet()) return close(CloseReason::by_peer);
    touch();
}

void Connection::turn_ended() {
    is_.dirty = false;
    if (is_.closed) return;
    if (!is_.writing) send();
    if (is_.closed) return;
    account();
    if (is_.ended && is_quiet()) return close(CloseReason::by_peer);
    const BufferBudget& budget = listener_.shared().budget;
    const std::size_t unsent = out_.size() - sent_ + slot_bytes_;
    reserved_ = std::min(reserved_, unsent);
    if ((budget.met() && unsent - reserved_ > keep_bytes) ||
        (budget.is_far_exceeded() && reserved_ == 0 && (is_.writing || is_.behind)))
        return close(CloseReason::buffers_full);
    await_input();
}

/// Encrypts, in place, the replies that were added to out_ since the last call.
bool Connection::encrypt() {
    if (encrypted_ == out_.size()) return true;
    Bytes& records = listener_.records_scratch();
    records.clear();
    if (!tls_->write(View(out_).substr(encrypted_), records)) return false;
    out_.replace(encrypted_, Bytes::npos, records);
    encrypted_ = out_.size();
    return true;
}

void Connection::send() {
    if (threaded_ != nullptr && !send_to_thread()) return await_output();
    if (threaded_ == nullptr && tls_ && !encrypt()) return close(CloseReason::tls_failed);
    while (sent_ < out_.size()) {
        ssize_t n = ::send(socket_.get(), out_.data() + sent_, out_.size() - sent_, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (n < 0 && errno == EINTR) continue;
        if (n < 0 && errno == EAGAIN) return await_output();
        if (n < 0) return close(CloseReason::error);
        sent_ += static_cast<std::size_t>(n);
        listener_.sent(static_cast<std::size_t>(n));
        moments_.active = listener_.shared().reactor.now().steady;
    }
    sent_ = encrypted_ = 0;
    out_.clear();
    if (is_.refused && slots_.empty()) end_refused();
    if (out_.capacity() > keep_bytes || listener_.shared().budget.met()) free_buffer(out_);
}

/// Ends a rejected connection by shutting down only its sending side. Closing it with unread input would reset the
/// connection, and the client could lose the error message.
void Connection::end_refused() {
    moments_.frame_began = listener_.shared().reactor.now().steady;
    if (threaded_ != nullptr) return threaded_->shut_down();
    if (tls_) send_close_notify(*tls_, socket_.get());
    (void)::shutdown(socket_.get(), SHUT_WR);
}

void Connection::await_output() {
    // Free the space of the bytes that have been sent.
    if (sent_ > out_.size() / 2) {
        out_.erase(0, sent_);
        encrypted_ -= std::min(encrypted_, sent_);
        sent_ = 0;
    }
    is_.writing = true;
    if (threaded_ != nullptr) threaded_->await_drained();
    moments_.stuck_since = listener_.shared().reactor.now().steady;
}

Instant Connection::silent_since() const {
    const bool quiet = is_quiet() && !is_.frame_open;
    return quiet ? moments_.active : port::never;
}

void Connection::sweep(Instant now, Duration stalled) {
    if (is_.turned_away && now - moments_.opened > turned_away_patience + stalled) return close(CloseReason::refused);
    for (Instant* since : {&moments_.frame_began, &moments_.stuck_since}) *since = std::min(*since + stalled, now);
    const ListenerLimits& limits = listener_.limits();
    const bool quiet = is_quiet();
    // Start the reply timeout if the I/O thread holds replies that the client has not read.
    if (!is_.writing && unsent_in_thread() != 0) await_output();
    if ((handshake_ || (is_.refused && quiet)) && now - moments_.frame_began > limits.handshake)
        return close(handshake_ ? CloseReason::handshake_timeout : CloseReason::refused);
    if (handshake_) return;
    // Check for revoked certificates. Access control (access/guard.h) already rejects their requests, but the calls
    // `hello` and `ring` bypass it.
    if (tls_ && judged_by_ != listener_.shared().security->revocations_changed()) security_changed();
    close_before_expiry();
    if (is_.closed) return;
    // The frame timeout does not run while this node is not reading the socket.
    if (is_.frame_open && !is_.reading && !listener_.shared().budget.met()) moments_.frame_began = now;
    // Connection pools connect long before the first request, so only a request that has begun has a time limit.
    if (is_.frame_open && !is_.first_taken && now - moments_.frame_began > limits.handshake)
        return close(CloseReason::handshake_timeout);
    if (is_.frame_open && now - moments_.frame_began > limits.frame) return close(CloseReason::frame_timeout);
    const Duration stuck = is_.writing ? now - moments_.stuck_since : Duration{0};
    if (stuck > limits.frame) return close(CloseReason::reply_timeout);
    const BufferBudget& budget = listener_.shared().budget;
    if (stuck > stuck_patience && (budget.met() || now < budget.short_until) && !is_draining(descriptor()))
        return close(CloseReason::buffers_full);
    if (quiet && !is_.frame_open && now - moments_.active > limits.idle) return close(CloseReason::idle);
    if (quiet && in_.empty() && now - moments_.active > buffers_rest) {
        free_buffer(in_);
        free_buffer(out_);
    }
    account();
    await_input();
}

void Connection::account() {
    if (is_.closed) return;
    std::size_t held = in_.capacity() + out_.capacity() + slot_bytes_ + inbox_.bytes.size() + unsent_in_thread();
    std::size_t& used = listener_.shared().budget.used;
    // Large replies end the turn early, because only then are they sent, or their connections closed.
    if (held > accounted_ + keep_bytes) listener_.shared().reactor.add_cost((held - accounted_) / bytes_per_cost);
    used = used - accounted_ + held;
    accounted_ = held;
}

void Connection::close(CloseReason why) {
    if (is_.closed) return;
    is_.closed = true;
    for (const Slot& slot : slots_)
        if (!slot.ready && slot.ticket.value != 0) listener_.shared().handler.forget(slot.ticket);
    if (handshake_) handshake_->abandon();
    const bool with_notice = tls_ && !is_.refused && out_.empty();
    if (threaded_ != nullptr)
        std::exchange(threaded_, nullptr)->close(with_notice);
    else if (with_notice)
        send_close_notify(*tls_, socket_.get());
    boost::system::error_code ignored;
    new_socket_.close(ignored);
    socket_.close();
    listener_.shared().budget.used -= accounted_;
    accounted_ = 0;
    listener_.closed(*this, why);
}

}  // namespace ashlar::host
