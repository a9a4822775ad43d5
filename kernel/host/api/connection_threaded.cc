// The part of Connection that is used with threads.io, where an I/O thread owns the socket. Received bytes wait in the
// inbox as they otherwise would in the socket, so frames, limits and timeouts are handled in the same way.
#include <utility>

#include "host/api/connection.h"
#include "host/api/listener.h"

namespace ashlar::host {

void Connection::leave_to_thread() {
    boost::system::error_code error;
    FileDescriptor socket(new_socket_.release(error));
    if (error) return close(CloseReason::error);
    threaded_ = &listener_.io()->adopt(std::move(socket), tls_, *this);
    await_input();
}

void Connection::io_received(View bytes, std::size_t count) {
    const std::shared_ptr<Connection> self = shared_from_this();
    listener_.received(count);
    Reactor& reactor = listener_.shared().reactor;
    // Handle the bytes at once, unless this connection was already served in this turn and so must let others go first.
    const bool is_due = is_.reading && !is_.arrived && !reactor.full() && moments_.active != reactor.now().steady;
    if (is_due) return consume_from_thread(bytes, count);
    inbox_.bytes.append(bytes);
    inbox_.count += count;
    note_arrival();
}

void Connection::io_ended() {
    is_.hung_up = true;
    note_arrival();
}

/// Schedules the inbox to be read once the connection is reading, after the other work of this turn.
void Connection::note_arrival() {
    account();
    const bool was_noted = is_.arrived;
    is_.arrived = true;
    if (was_noted || !is_.reading) return;
    is_.reading = false;
    await_input();
}

void Connection::read_inbox() {
    const Inbox inbox = std::exchange(inbox_, {});
    if (inbox.count == 0 && inbox.bytes.empty() && is_.hung_up) return end_of_input();
    is_.arrived = is_.hung_up;
    consume_from_thread(inbox.bytes, inbox.count);
}

void Connection::consume_from_thread(View bytes, std::size_t count) {
    is_.reading = false;
    note_read();
    threaded_->taken(count);
    consume(bytes);
    account();
    await_input();
}

void Connection::io_failed(View tls_why) {
    const std::shared_ptr<Connection> self = shared_from_this();
    if (!tls_why.empty()) listener_.tell(*this, tls_why);
    close(tls_why.empty() ? CloseReason::error : CloseReason::tls_failed);
}

void Connection::io_drained() {
    is_.writing = false;
    moments_.active = listener_.shared().reactor.now().steady;
    touch();
}

bool Connection::send_to_thread() {
    const std::size_t taken = threaded_->send(View(out_).substr(sent_));
    sent_ += taken;
    listener_.sent(taken);
    if (taken != 0) moments_.active = listener_.shared().reactor.now().steady;
    // If this returns false, the connection waits until the I/O thread has sent everything. It must do so before it
    // closes. It also does so when the thread holds many bytes, in order to update the memory budget once they are
    // freed.
    const bool ends = (is_.ended || is_.refused) && slots_.empty();
    return sent_ == out_.size() && threaded_->unsent() <= (ends ? 0 : io_send_window / 4);
}

}  // namespace ashlar::host
