#include "host/api/io_thread.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <system_error>
#include <utility>

#include "host/os/threads.h"
#include "host/security/port_security.h"
#include "kit/text.h"

namespace ashlar::host {

void IoBatch::append_from(IoBatch& from) {
    if (empty()) return std::swap(*this, from);
    pieces.insert(pieces.end(), from.pieces.begin(), from.pieces.end());
    bytes.append(from.bytes);
    from.clear();
}

void IoBatch::clear() {
    pieces.clear();
    bytes.clear();
    if (bytes.capacity() > 2 * io_batch_bytes) Bytes().swap(bytes);
}

IoThread::IoThread(std::function<void()> wake)
    : wake_(std::move(wake)),
      epoll_(::epoll_create1(EPOLL_CLOEXEC)),
      bell_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)),
      scratch_(io_receive_window, '\0') {}

Result<std::unique_ptr<IoThread>> IoThread::start(std::function<void()> wake) {
    const auto refused = [](View why) {
        return fail(Code::io, kit::text("cannot start an I/O thread: ", why,
                                        ". Lower threads.io, or raise LimitNOFILE and TasksMax"));
    };
    std::unique_ptr<IoThread> out(new IoThread(std::move(wake)));
    // The eventfd is edge-triggered, so every write wakes the thread and the counter never needs to be read.
    epoll_event event{};
    event.events = EPOLLIN | EPOLLET;
    if (!out->epoll_.is_open() || !out->bell_.is_open() ||
        ::epoll_ctl(out->epoll_.get(), EPOLL_CTL_ADD, out->bell_.get(), &event) != 0)
        return refused(std::strerror(errno));
    try {
        out->thread_ = std::thread([own = out.get()] { own->run(); });
    } catch (const std::system_error& error) {
        return refused(error.what());
    }
    return out;
}

IoThread::~IoThread() {
    if (!thread_.joinable()) return;
    {
        const std::lock_guard guard(lock_);
        is_ending_ = true;
    }
    ring();
    thread_.join();
}

void IoThread::ring() {
    const std::uint64_t one = 1;
    // The write fails only if the counter is full, in which case the thread is awake anyway.
    (void)!::write(bell_.get(), &one, sizeof one);
}

void IoThread::hand_over(IoBatch& orders) {
    bool sleeps = false;
    {
        const std::lock_guard guard(lock_);
        to_thread_.append_from(orders);
        sleeps = std::exchange(is_waiting_, false);
    }
    if (sleeps) ring();
}

void IoThread::fetch(IoBatch& news) {
    bool sleeps = false;
    {
        const std::lock_guard guard(lock_);
        news.append_from(to_loop_);
        sleeps = std::exchange(wants_room_, false) && std::exchange(is_waiting_, false);
    }
    if (sleeps) ring();
}

void IoThread::run() {
    enter_thread("io");
    for (bool is_ending = false; !is_ending;) {
        const bool has_news = !news_.empty();
        bool may_wait = false;
        {
            const std::lock_guard guard(lock_);
            if (has_news) to_loop_.append_from(news_);
            wants_room_ = !listed_.empty() && to_loop_.bytes.size() >= io_batch_bytes;
            may_wait = is_waiting_ = to_thread_.empty() && !is_ending_ && (listed_.empty() || wants_room_);
        }
        if (has_news) wake_();
        // Handle epoll events before the event loop's messages, which may close a socket that an event refers to.
        note_events(may_wait);
        std::size_t room = 0;
        {
            const std::lock_guard guard(lock_);
            orders_.append_from(to_thread_);
            is_waiting_ = false;
            is_ending = is_ending_;
            room = io_batch_bytes - std::min(to_loop_.bytes.size(), io_batch_bytes);
        }
        std::size_t at = 0;
        for (const IoBatch::Piece& order : orders_.pieces) {
            carry_out(order, View(orders_.bytes).substr(at, order.bytes));
            at += order.bytes;
        }
        orders_.clear();
        read_listed(room);
    }
}

void IoThread::note_events(bool may_wait) {
    std::array<epoll_event, 128> events;
    const int count = ::epoll_wait(epoll_.get(), events.data(), static_cast<int>(events.size()), may_wait ? -1 : 0);
    for (int i = 0; i < count; ++i) {
        const epoll_event event = events[static_cast<std::size_t>(i)];
        if (event.data.ptr == nullptr) continue;
        ThreadSocket& socket = *static_cast<ThreadSocket*>(event.data.ptr);
        if ((event.events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR)) != 0) socket.is_hung_up = true;
        if (!socket.unsent.empty()) write_unsent(socket);
        if ((event.events & ~std::uint32_t{EPOLLOUT}) == 0) continue;
        socket.is_readable = true;
        list(socket);
    }
}

void IoThread::carry_out(const IoBatch::Piece& order, View bytes) {
    using Kind = IoBatch::Kind;
    ThreadSocket& socket = *order.socket;
    switch (order.kind) {
        case Kind::open:
            return open(socket);
        case Kind::send:
            return send(socket, bytes);
        case Kind::credit:
            socket.credit += order.count;
            return list(socket);
        case Kind::await_drained:
            socket.reports_drained = !socket.unsent.empty();
            if (socket.unsent.empty()) news_.add(socket, Kind::drained);
            return;
        case Kind::shut_down:
            if (socket.tls && !socket.is_broken) send_close_notify(*socket.tls, socket.descriptor.get());
            (void)::shutdown(socket.descriptor.get(), SHUT_WR);
            return;
        case Kind::close:
            return close(socket, order.count != 0);
        default:
            std::abort();
    }
}

void IoThread::open(ThreadSocket& socket) {
    epoll_event event{};
    event.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET;
    event.data.ptr = &socket;
    if (::epoll_ctl(epoll_.get(), EPOLL_CTL_ADD, socket.descriptor.get(), &event) != 0)
        return give_up(socket, IoBatch::Kind::failed);
    // Deliver any bytes that arrived together with the end of the handshake.
    if (socket.tls) deliver(socket, {});
}

void IoThread::close(ThreadSocket& socket, bool with_notice) {
    if (with_notice && socket.tls && !socket.is_broken && socket.unsent.empty())
        send_close_notify(*socket.tls, socket.descriptor.get());
    if (socket.is_listed) std::erase(listed_, &socket);
    (void)::epoll_ctl(epoll_.get(), EPOLL_CTL_DEL, socket.descriptor.get(), nullptr);
    const FileDescriptor closed = std::move(socket.descriptor);
    news_.add(socket, IoBatch::Kind::gone);
}

void IoThread::list(ThreadSocket& socket) {
    if (socket.is_listed || !socket.is_readable || socket.is_ended || socket.credit == 0) return;
    socket.is_listed = true;
    listed_.push_back(&socket);
}

/// Reads once from each readable socket. A socket that still has data moves to the end of the list.
void IoThread::read_listed(std::size_t room) {
    const std::size_t count = listed_.size();
    std::size_t served = 0;
    for (; served < count && news_.bytes.size() < room; ++served) {
        ThreadSocket& socket = *listed_[served];
        socket.is_listed = false;
        if (!socket.is_ended) read(socket);
        list(socket);
    }
    listed_.erase(listed_.begin(), listed_.begin() + static_cast<std::ptrdiff_t>(served));
}

void IoThread::read(ThreadSocket& socket) {
    const std::size_t most = std::min(socket.credit, scratch_.size());
    const ssize_t got = ::recv(socket.descriptor.get(), scratch_.data(), most, MSG_DONTWAIT);
    if (got < 0 && errno == EINTR) return;
    // A short read has drained the socket, and epoll will report the next bytes.
    socket.is_readable = got == static_cast<ssize_t>(most) || (got > 0 && socket.is_hung_up);
    if (got < 0 && errno == EAGAIN) return;
    if (got < 0) return give_up(socket, IoBatch::Kind::failed);
    if (got > 0) return deliver(socket, View(scratch_.data(), static_cast<std::size_t>(got)));
    socket.is_ended = true;
    news_.add(socket, IoBatch::Kind::ended);
}

/// Passes received bytes to the event loop. An incomplete TLS record is reported too, with an empty payload, because
/// the loop must still tell the thread that it may read that many more bytes.
void IoThread::deliver(ThreadSocket& socket, View received) {
    socket.credit -= received.size();
    if (!socket.tls) return news_.add(socket, IoBatch::Kind::received, received, received.size());
    if (plain_.empty()) plain_.resize(scratch_.size() + TlsSession::more_room);
    const TlsSession::Plain plain = socket.tls->read(received, plain_);
    if (plain.failed) return give_up(socket, IoBatch::Kind::tls_failed, socket.tls->why());
    if (plain.bytes != 0 || !received.empty())
        news_.add(socket, IoBatch::Kind::received, View(plain_.data(), plain.bytes), received.size());
    if (!plain.ended) return;
    socket.is_ended = true;
    news_.add(socket, IoBatch::Kind::ended);
}

void IoThread::send(ThreadSocket& socket, View plain) {
    if (socket.is_broken) return;
    View bytes = plain;
    if (socket.tls) {
        records_.clear();
        if (!socket.tls->write(plain, records_)) return give_up(socket, IoBatch::Kind::tls_failed, socket.tls->why());
        bytes = records_;
    }
    if (socket.unsent.empty()) bytes.remove_prefix(write(socket, bytes));
    if (socket.is_broken) return;
    if (bytes.empty()) return void(socket.written.fetch_add(plain.size(), std::memory_order_relaxed));
    socket.unsent.append(bytes);
    socket.unsent_plain += plain.size();
}

/// Writes without blocking, and returns the number of bytes that the socket accepted.
std::size_t IoThread::write(ThreadSocket& socket, View bytes) {
    std::size_t sent = 0;
    while (sent < bytes.size()) {
        const ssize_t n =
            ::send(socket.descriptor.get(), bytes.data() + sent, bytes.size() - sent, MSG_DONTWAIT | MSG_NOSIGNAL);
        if (n < 0 && errno == EINTR) continue;
        if (n < 0 && errno != EAGAIN) give_up(socket, IoBatch::Kind::failed);
        if (n < 0) break;
        sent += static_cast<std::size_t>(n);
    }
    return sent;
}

void IoThread::write_unsent(ThreadSocket& socket) {
    if (socket.is_broken) return;
    socket.unsent.erase(0, write(socket, socket.unsent));
    if (!socket.unsent.empty()) return;
    Bytes().swap(socket.unsent);
    socket.written.fetch_add(std::exchange(socket.unsent_plain, 0), std::memory_order_relaxed);
    if (std::exchange(socket.reports_drained, false)) news_.add(socket, IoBatch::Kind::drained);
}

void IoThread::give_up(ThreadSocket& socket, IoBatch::Kind how, View why) {
    socket.is_ended = socket.is_broken = true;
    news_.add(socket, how, why);
}

}  // namespace ashlar::host
