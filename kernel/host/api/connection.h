// A client or admin connection. It splits the received bytes into frames and sends the replies in the order of the
// requests.
//
// Memory grows only with the bytes that have arrived, and an idle connection holds no buffer. Replies are collected and
// sent once per turn of the event loop. If a client pipelines many requests, only a few are served before other
// connections get their turn. The socket is not read while `pipeline_depth` calls are pending or while the client is
// not reading its replies. Any error closes the connection, and the Listener counts the reason.
//
// With TLS (see host/security), input is decrypted before it is split, and replies are encrypted as they are sent. Asio
// owns the socket until the protocol is known and the handshake is complete. After that the reactor watches it, unless
// threads.io is set, in which case an I/O thread reads, writes and encrypts. Use the class only on the event loop.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <cstdint>
#include <deque>
#include <memory>

#include "ashlar/result.h"
#include "ashlar/types.h"
#include "host/api/close_reason.h"
#include "host/api/io_threads.h"
#include "host/event_loop/stall_watch.h"
#include "host/event_loop/watched_socket.h"
#include "host/security/handshakes.h"
#include "port/request.h"
#include "port/user.h"

namespace ashlar::host {

class Listener;

class Connection final : public std::enable_shared_from_this<Connection>, private SocketEvents, private IoEvents {
public:
    Connection(Listener& listener, boost::asio::ip::tcp::socket socket);

    /// Marks the connection as rejected because it exceeds a limit. If its first call arrives within a second, that
    /// call is answered with the error `why`. Call this before start().
    void turn_away(Error why);
    void start();

    // The following methods are for the FrameHandler.
    /// Reserves a slot for the next reply, which keeps the replies in order. If the connection closes before the slot
    /// is finished, the ticket is passed to FrameHandler::forget().
    std::uint64_t open_slot(port::Ticket ticket);
    /// Makes room for a reply of at most `bytes`, which must be written next. Returns false if the budget lacks it.
    bool reserve_reply(std::uint64_t slot, std::size_t bytes);
    /// Returns the slot's buffer. Append the whole reply frame to it, and then call finish_slot().
    Bytes& slot_buffer(std::uint64_t slot);
    void finish_slot(std::uint64_t slot);
    /// Opens, fills and finishes a slot, for a reply that does not need the node. `write(out)` appends the reply.
    template <class Write>
    void answer_now(Write write) {
        const std::uint64_t slot = open_slot(port::Ticket{});
        write(slot_buffer(slot));
        finish_slot(slot);
    }
    /// Admits a call that waits for a write, such as a watch. Fails if too many connections make such calls. The caller
    /// must then answer the call with the returned error, and the connection closes.
    Result<void> admit_wait(port::Call call);
    const port::User& user() const { return user_; }
    /// Records what the client says about itself in its `hello` call. Empty arguments change nothing.
    void introduce(View library, std::int32_t api_version, bool omits_newest_value);
    /// Returns how long the frame that is being handled waited in the socket because the event loop was stalled.
    Duration unread() const { return unread_.current; }

    // The following methods are for the Listener.
    /// Sends the collected replies and resumes reading requests. Called at the end of a turn of the event loop.
    void turn_ended();
    /// Closes the connection if a timeout has expired, and frees unused buffers. `stalled` is how long the event loop
    /// was stalled since the last sweep, which does not count against the client.
    void sweep(Instant now, Duration stalled);
    /// Re-evaluates the client's authentication after the security mode, the credentials or the revocations have
    /// changed.
    void security_changed();
    void close(CloseReason why);
    /// Returns when the connection became idle, or port::never while a request or reply is pending.
    Instant silent_since() const;
    const boost::asio::ip::address& address() const { return address_; }
    /// Returns null if the connection is not encrypted.
    const ProvenPeer* peer() const { return tls_ ? &tls_->peer() : nullptr; }
    /// Whether the client has authenticated on a port that requires it.
    bool is_proven() const { return is_.proven; }
    bool is_waiter() const { return is_.waiter; }
    bool is_turned_away() const { return is_.turned_away; }
    std::size_t position = 0;  ///< The connection's index in the listener's list.

private:
    struct Slot {
        port::Ticket ticket;
        bool ready = false;
        Bytes reply;
    };

    void await_first_byte();
    void find_protocol();
    void watch();
    void socket_ready(std::uint32_t events) override;
    void await_input();
    void judge_client();
    void close_before_expiry();
    void handshake_ended(std::unique_ptr<TlsSession> session, const std::string& why);
    void read_ready();
    void note_read();
    void measure_backlog(Instant now, const StallWatch& stalls);
    void handle_received(View received);
    void consume(View received);
    std::size_t handle_frames(View data);
    std::size_t reject_request(View frame, std::size_t frame_bytes, const port::Rejection& why);
    port::Rejection too_long(std::size_t bytes) const;
    std::size_t refuse_all(View frame, std::size_t frame_bytes);
    void resume_later();
    void end_of_input();
    void send();
    bool encrypt();
    void end_refused();
    void await_output();
    bool may_accept_request() const;
    void touch();
    void account();
    bool is_watched() const { return socket_.is_open() || threaded_ != nullptr; }
    int descriptor() const { return threaded_ != nullptr ? threaded_->descriptor() : socket_.get(); }
    /// Returns the bytes of replies that the I/O thread has not written to the socket yet.
    std::size_t unsent_in_thread() const { return threaded_ != nullptr ? threaded_->unsent() : 0; }
    /// Whether every request has been answered and every reply has been written to the socket.
    bool is_quiet() const { return slots_.empty() && out_.empty() && unsent_in_thread() == 0; }

    // These methods are defined in connection_threaded.cc.
    void leave_to_thread();
    void io_received(View bytes, std::size_t count) override;
    void io_ended() override;
    void io_failed(View tls_why) override;
    void io_drained() override;
    void note_arrival();
    void read_inbox();
    void consume_from_thread(View bytes, std::size_t count);
    /// Passes pending replies to the I/O thread. Returns false if the connection must wait for the thread to drain.
    bool send_to_thread();

    Listener& listener_;
    boost::asio::ip::tcp::socket new_socket_;  ///< Holds the socket until socket_ takes it over.
    WatchedSocket socket_;
    IoSocket* threaded_ = nullptr;  ///< Replaces socket_ if threads.io is set.
    struct Inbox {
        Bytes bytes;            ///< Received by the I/O thread while the connection was not reading.
        std::size_t count = 0;  ///< The I/O thread's receive credit that `bytes` have used up.
    } inbox_;
    boost::asio::ip::address address_;
    port::User user_;
    std::uint32_t judged_by_ = 0;  ///< PortSecurity::revocations_changed() when the client was last checked.
    Bytes in_;                     ///< Received bytes that have not been handled yet.
    std::size_t unwanted_ = 0;     ///< The remaining bytes of a rejected request, which are discarded.
    Bytes out_;                    ///< Replies. The bytes from offset sent_ on have not been sent yet.
    std::size_t sent_ = 0;
    std::shared_ptr<Handshake> handshake_;            ///< Set during the TLS handshake, which then uses new_socket_.
    std::shared_ptr<TlsSession> tls_;                 ///< Null for a plaintext connection.
    std::size_t encrypted_ = 0;                       ///< With TLS, the length of the encrypted prefix of out_.
    std::unique_ptr<const port::Rejection> refusal_;  ///< If set, every call is rejected with this error.
    std::deque<Slot> slots_;
    std::uint64_t first_slot_ = 0;  ///< The slot number of slots_.front().
    std::size_t slot_bytes_ = 0;    ///< The size of finished replies that wait for an earlier one.
    std::size_t reserved_ = 0;      ///< The unsent bytes that reserve_reply() has admitted.
    std::size_t accounted_ = 0;     ///< The memory that is charged to the listener's budget.
    struct Moments {
        Instant opened;
        Instant active;       ///< When bytes were last received or sent. Initially equals `opened`.
        Instant frame_began;  ///< When the first byte of the incomplete frame arrived.
        Instant stuck_since;  ///< When the client stopped reading its replies.
    } moments_;
    /// How long the frames of the last read waited in the socket's receive buffer. The OS reports this only for the
    /// last frame, so for earlier frames the length of the event loop's stall serves as an upper bound.
    struct {
        Duration current{0}, earlier{0}, last{0};
    } unread_;
    struct Flags {
        bool reading : 1 = false;    ///< Input is read as soon as it arrives.
        bool arrived : 1 = false;    ///< The socket may have unread bytes or an end-of-file.
        bool hung_up : 1 = false;    ///< The peer has hung up, so reading will reach the end-of-file.
        bool tls_ended : 1 = false;  ///< The peer has sent close_notify.
        bool writing : 1 = false;
        bool behind : 1 = false;    ///< in_ may hold complete requests that have not been handled yet.
        bool going_on : 1 = false;  ///< A task that will handle the requests in in_ is queued.
        bool dirty : 1 = false;     ///< The listener will call turn_ended() after this turn.
        bool frame_open : 1 = false;
        bool first_taken : 1 = false;  ///< The first complete frame was a valid message.
        bool ended : 1 = false;        ///< The client has closed its sending side.
        bool proven : 1 = false;
        bool may_renew : 1 = false;    ///< The connection was opened well before its certificate expires.
        bool refused : 1 = false;      ///< A rejection has been queued or sent, and further input is ignored.
        bool waiter : 1 = false;       ///< The client has made a call that waits for a write.
        bool turned_away : 1 = false;  ///< The connection exceeds a limit, and is open only to send the error.
        bool closed : 1 = false;
    } is_;
};

}  // namespace ashlar::host
