// The sending half of the background transport, with one ZeroMQ DEALER socket for each address.
//
// Messages to one address within a turn are sent as one frame. A message is dropped if it cannot be sent within
// PeerLimits::stale, because there is no connection or the host name does not resolve. The gateway receives only IP
// addresses: host/net/dns_resolver.h resolves host names, and does so again if their address does not respond. There
// are enough sockets for the largest cluster, and no socket is evicted while it has messages to send. Each address has
// at most two frames waiting, within the QueueBudget. Use the class only on the event loop.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "host/config/limits.h"
#include "host/event_loop/timer.h"
#include "host/net/dns_resolver.h"
#include "host/peers/background_gateway.h"
#include "host/peers/peer_context.h"
#include "host/peers/peer_error_log.h"
#include "host/peers/queue_budget.h"
#include "host/peers/zmq_socket.h"
#include "wire/frame.h"

namespace ashlar::host {

class BackgroundSenders {
public:
    /// The limit on destination addresses. It is enough for all members, plus seeds and former addresses.
    static constexpr std::size_t addresses_max = wire::members_max + 512;

    BackgroundSenders(PeerContext shared, const PeerLimits& limits, QueueBudget& budget, PeerErrorLog& notes,
                      zmq::context_t& context, BackgroundGateway& gateway, DnsResolver::LookUp look_up);

    /// Starts sending. `self` is the identity of this node that the frames carry.
    void serve(const PeerSelf& self);
    /// Queues a message. Returns false if the message is too large, the queue is full or the address is invalid. Only
    /// the address and the protocol of `to` are used.
    bool send(const port::Peer& to, const wire::Message& message);
    std::size_t size() const { return senders_.size(); }
    /// Describes an address to which nothing can be sent.
    struct Lost {
        Instant since;
        std::string tried;  ///< The IP address that was tried, or why the name did not resolve.
    };
    /// Returns why nothing can be sent to `address`, or nothing if sending works or has not been tried recently.
    std::optional<Lost> lost(View address) const;

private:
    /// The socket and the queue for one address.
    struct Sender {
        Sender(wire::FrameWriter empty, QueueBudget& budget) : writer(std::move(empty)), queued(budget) {}
        std::size_t waiting() const { return frame.size() + next.size() + writer.bytes(); }

        std::string name;  ///< The host name to resolve. Empty if the address is an IP address.
        std::string port;
        std::string at;                     ///< The IP address and port that the gateway dials.
        std::shared_ptr<ZmqSocket> socket;  ///< Null while the host name has not been resolved.
        wire::FrameWriter writer;
        Bytes frame;  ///< A complete frame that ZeroMQ has not accepted yet.
        Bytes next;   ///< A finished frame that is sent after `frame`. It is usually empty.
        QueueBudget::Charge queued;
        Instant used;
        Instant waiting_since;
        std::string why;          ///< Why there is no connection.
        bool is_new = true;       ///< No attempt to open a socket has been made yet.
        bool dirty = false;       ///< Whether the address is in dirty_.
        bool greets = false;      ///< Whether `frame` is the greeting.
        bool is_doubted = false;  ///< Sending to the current IP address has failed.
        /// The gateway endpoint that the socket connects to.
        std::shared_ptr<const BackgroundGateway::Way> way = nullptr;
        std::optional<Instant> lost_since = std::nullopt;  ///< Since when nothing could be sent.
    };

    Sender* sender_to(View address);
    bool add(Sender& sender, const port::Peer& to, const wire::Message& message);
    bool begin(const std::string& address, Sender& sender);
    bool reach(Sender& sender);
    bool open(Sender& sender, const std::string& at);
    void reach_all();
    void greet(Sender& sender);
    void make_room();
    void speak(Sender& sender);
    void drop_stale(const std::string& address, Sender& sender);
    void tick();
    void end_turn();
    Instant now() { return shared_.reactor.now().steady; }

    PeerContext shared_;
    Meter::Counter& unexpected_;
    PeerErrorLog& notes_;
    PeerSelf self_;
    zmq::context_t& context_;
    BackgroundGateway& gateway_;
    QueueBudget& budget_;
    std::size_t addresses_kept_;  ///< With this many sockets open, an idle one is closed for each new one.
    Duration stale_;
    DnsResolver names_;
    std::map<std::string, std::unique_ptr<Sender>, std::less<>> senders_;  ///< Indexed by the address as given.
    std::vector<std::string> dirty_;
    Instant no_idle_until_{0};  ///< Until this time, make_room() would find no idle socket.
    Timer ticker_;
    bool serving_ = false;
};

}  // namespace ashlar::host
