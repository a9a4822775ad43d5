#include "host/api/io_threads.h"

#include <algorithm>
#include <utility>

namespace ashlar::host {

std::size_t IoSocket::send(View bytes) {
    bytes = bytes.substr(0, io_send_window - unsent());
    if (!bytes.empty()) order(IoBatch::Kind::send, bytes);
    handed_ += bytes.size();
    return bytes.size();
}

/// Consumed bytes are reported to the thread only once they fill half of the receive window, so that a request usually
/// causes no message to the thread other than its reply.
void IoSocket::taken(std::size_t count) {
    taken_ += count;
    if (taken_ >= io_receive_window / 2) order(IoBatch::Kind::credit, {}, std::exchange(taken_, 0));
}

void IoSocket::close(bool with_notice) {
    events_ = nullptr;
    order(IoBatch::Kind::close, {}, with_notice ? 1 : 0);
}

Result<std::unique_ptr<IoThreads>> IoThreads::start(Reactor& reactor, std::size_t count) {
    std::unique_ptr<IoThreads> out(new IoThreads());
    for (std::size_t i = 0; i < count; ++i) {
        auto thread = IoThread::start([&reactor] { reactor.wake(); });
        if (!thread) return thread.error();
        out->workers_.emplace_back(std::make_unique<Worker>())->thread = std::move(*thread);
    }
    reactor.on_wake_too([own = out.get()] { own->dispatch_events(); });
    return out;
}

IoThreads::~IoThreads() {
    flush();
}

IoSocket& IoThreads::adopt(FileDescriptor socket, std::shared_ptr<TlsSession> tls, IoEvents& events) {
    Worker& worker = **std::ranges::min_element(workers_, {}, [](const auto& one) { return one->sockets.size(); });
    std::unique_ptr<IoSocket> made(new IoSocket(worker.orders, events));
    IoSocket& out = *made;
    worker.sockets.emplace(&out, std::move(made));
    out.descriptor_ = socket.get();
    out.shared_.owner = &out;
    out.shared_.descriptor = std::move(socket);
    out.shared_.tls = std::move(tls);
    out.order(IoBatch::Kind::open);
    return out;
}

void IoThreads::flush() {
    for (const auto& worker : workers_)
        if (!worker->orders.empty()) worker->thread->hand_over(worker->orders);
}

void IoThreads::dispatch_events() {
    using Kind = IoBatch::Kind;
    for (const auto& worker : workers_) {
        worker->thread->fetch(news_);
        std::size_t at = 0;
        for (const IoBatch::Piece& piece : news_.pieces) {
            const View bytes = View(news_.bytes).substr(at, piece.bytes);
            at += piece.bytes;
            const IoSocket* socket = piece.socket->owner;
            IoEvents* events = socket->events_;
            if (piece.kind == Kind::gone) worker->sockets.erase(socket);
            if (events == nullptr) continue;
            if (piece.kind == Kind::received)
                events->io_received(bytes, piece.count);
            else if (piece.kind == Kind::ended)
                events->io_ended();
            else if (piece.kind == Kind::drained)
                events->io_drained();
            else
                events->io_failed(bytes);
        }
        news_.clear();
    }
}

}  // namespace ashlar::host
