// One connection of a client or an operator: cuts the received bytes into frames and sends the replies in the order of
// the requests.
//
// Loop only. Memory grows only with the bytes that have arrived, and an idle connection holds no buffer. Replies are
// collected and sent once per turn. If a client sends many requests at once, a few are served before other connections
// have their turn. The socket is not read while `pipeline_depth` calls are pending or the client does not read its
// replies. Errors close the connection; the Listener counts the reason. With TLS (host/security) bytes are decrypted
// before they are cut, and replies encrypted as they are sent. Until it is known whether a connection speaks TLS, and
// during the handshake, Asio has the socket; then the reactor watches it, or with threads.io a thread of its own,
// which then has the records of TLS, too.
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

    /// Must be called before start(). The first call is answered with this error, if it arrives within a second.
    void turn_away(Error why);
    void start();

    // For the FrameHandler.
    /// Reserves the place of the next reply. If the connection closes first, FrameHandler::forget() gets the ticket.
    std::uint64_t open_slot(port::Ticket ticket);
    /// Append the whole reply frame here, then call finish_slot().
    Bytes& slot_buffer(std::uint64_t slot);
    void finish_slot(std::uint64_t slot);
    /// All three, for a reply that does not need the node: write(out) appends it.
    template <class Write>
    void answer_now(Write write) {
        const std::uint64_t slot = open_slot(port::Ticket{});
        write(slot_buffer(slot));
        finish_slot(slot);
    }
    /// Asks for a place among the clients that wait for writes. If there is none, the call must be answered with the
    /// error, and the connection then ends.
    Result<void> admit_wait(port::Call call);
    const port::User& user() const { return user_; }
    /// Sets the name that the client has given itself.
    void set_library(View name);
    /// Returns how long the frame that is being handled waited in the socket because the event loop was stalled.
    Duration unread() const { return unread_.current; }

    // For the Listener.
    /// Sends the collected replies and continues with unread requests. Called once per turn.
    void turn_ended();
    /// Closes the connection if a time limit has passed; frees unused buffers.
    /// `stood`: for so long since the last time the loop did not run, which is not the client's fault.
    void sweep(Instant now, Duration stood);
    /// Clients may have to prove from now on who they are.
    void security_changed();
    void close(CloseReason why);
    /// Since when the connection is idle; port::never while something is pending.
    Instant silent_since() const;
    const boost::asio::ip::address& address() const { return address_; }
    /// nullptr: not encrypted.
    const ProvenPeer* peer() const { return tls_ ? &tls_->peer() : nullptr; }
    /// Where clients must prove who they are, this one has.
    bool is_proven() const { return is_.proven; }
    bool is_waiter() const { return is_.waiter; }
    bool is_turned_away() const { return is_.turned_away; }
    std::size_t position = 0;  ///< in the listener's list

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
    void shaken(std::unique_ptr<TlsSession> session, const std::string& why);
    void read_ready();
    void note_read();
    void measure_backlog(Instant now, const StallWatch& stalls);
    void take_bytes(View received);
    void consume(View received);
    std::size_t take_frames(View data);
    std::size_t pass_over(View frame, std::size_t frame_bytes, const Error& why);
    Error too_long(std::size_t bytes) const;
    std::size_t refuse_all(View frame, std::size_t frame_bytes);
    void go_on();
    void end_of_input();
    void send();
    bool encrypt();
    void end_refused();
    void await_output();
    bool may_take() const;
    void touch();
    void account();
    bool is_watched() const { return socket_.is_open() || threaded_ != nullptr; }
    int descriptor() const { return threaded_ != nullptr ? threaded_->descriptor() : socket_.get(); }
    /// Replies that its thread has not given to the system yet.
    std::size_t unsent_in_thread() const { return threaded_ != nullptr ? threaded_->unsent() : 0; }
    /// Every request is answered, and every answer is with the system.
    bool is_quiet() const { return slots_.empty() && out_.empty() && unsent_in_thread() == 0; }

    // connection_threaded.cc
    void leave_to_thread();
    void io_received(View bytes, std::size_t count) override;
    void io_ended() override;
    void io_failed(View tls_why) override;
    void io_drained() override;
    void note_arrival();
    void read_inbox();
    void take_from_thread(View bytes, std::size_t count);
    /// False: it has to wait until the thread has sent what it holds.
    bool send_to_thread();

    Listener& listener_;
    boost::asio::ip::tcp::socket new_socket_;  ///< until socket_ takes it over
    WatchedSocket socket_;
    IoSocket* threaded_ = nullptr;  ///< in its place, with threads.io
    struct Inbox {
        Bytes bytes;            ///< from the thread, while the connection did not read
        std::size_t count = 0;  ///< as IoEvents::io_received
    } inbox_;
    boost::asio::ip::address address_;
    port::User user_;
    std::uint32_t judged_by_ = 0;  ///< PortSecurity::revocations_changed() then
    Bytes in_;                     ///< received, not handled yet
    std::size_t unwanted_ = 0;     ///< bytes still to come of a request that was refused for its length
    Bytes out_;                    ///< replies; those from sent_ on are not sent yet
    std::size_t sent_ = 0;
    std::shared_ptr<Handshake> handshake_;  ///< under way: new_socket_ is its own
    std::shared_ptr<TlsSession> tls_;       ///< nullptr: plain
    std::size_t encrypted_ = 0;             ///< with TLS: out_ is encrypted up to here
    std::unique_ptr<const Error> refusal_;  ///< why no call is served; nullptr: they are
    std::deque<Slot> slots_;
    std::uint64_t first_slot_ = 0;  ///< number of slots_.front()
    std::size_t slot_bytes_ = 0;    ///< of replies that wait for an earlier one
    std::size_t accounted_ = 0;     ///< memory as reported to the listener's budget
    struct Moments {
        Instant opened;
        Instant active;       ///< opened, or bytes arrived or left
        Instant frame_began;  ///< the first byte of an incomplete frame arrived
        Instant stuck_since;  ///< the client reads no more
    } moments_;
    /// How long the frames of the last read waited. The kernel knows it for the last frame, and for those before it the
    /// stall is the upper bound.
    struct {
        Duration current{0}, earlier{0}, last{0};
    } unread_;
    struct Flags {
        bool reading : 1 = false;    ///< what arrives is read at once
        bool arrived : 1 = false;    ///< the socket may have unread bytes, or its end
        bool hung_up : 1 = false;    ///< nothing more will arrive but the end
        bool tls_ended : 1 = false;  ///< TLS has said that nothing more comes
        bool writing : 1 = false;
        bool behind : 1 = false;    ///< in_ may hold complete requests that were not handled yet
        bool going_on : 1 = false;  ///< a handler that continues with them is queued
        bool dirty : 1 = false;     ///< in the listener's list for the end of this turn
        bool frame_open : 1 = false;
        bool first_taken : 1 = false;  ///< the first complete frame was a valid message
        bool ended : 1 = false;        ///< the client sends no more
        bool proven : 1 = false;
        bool may_renew : 1 = false;    ///< it was opened well before its certificate expires
        bool refused : 1 = false;      ///< the client has its refusal, or will have; nothing more is taken
        bool waiter : 1 = false;       ///< it has made a call that waits for a write
        bool turned_away : 1 = false;  ///< it exceeds a limit, and is open only to be told so
        bool closed : 1 = false;
    } is_;
};

}  // namespace ashlar::host
