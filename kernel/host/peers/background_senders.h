// The sending half of the background transport: one ZeroMQ DEALER socket for each address.
//
// Messages to one address within a turn leave as one frame. What cannot be sent within PeerLimits::stale, for lack of a
// connection or of an address for the host name, is dropped. The gateway only gets IP addresses:
// host/net/dns_resolver.h resolves host names, and does so again if their address does not respond. Every member of
// the largest cluster can have a socket, and none is closed while it has messages to send. Each address has at most two
// frames waiting, within the QueueBudget. Loop only.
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
    /// All members, and seeds or former addresses besides.
    static constexpr std::size_t addresses_max = wire::members_max + 512;

    BackgroundSenders(PeerContext shared, const PeerLimits& limits, QueueBudget& budget, PeerErrorLog& notes,
                      zmq::context_t& context, BackgroundGateway& gateway, DnsResolver::LookUp look_up);

    /// Starts to send, with this identity.
    void serve(const PeerSelf& self);
    /// False: not accepted, because the message is too large, too much waits, or the address is invalid. Uses only the
    /// address and the protocol of `to`.
    bool send(const port::Peer& to, const wire::Message& message);
    std::size_t size() const { return senders_.size(); }
    /// An address that takes nothing.
    struct Lost {
        Instant since;
        std::string tried;  ///< its IP address, or why there is none
    };
    /// Nothing: it takes what is sent, or nothing was sent lately.
    std::optional<Lost> lost(View address) const;

private:
    /// Sends to one address.
    struct Sender {
        Sender(wire::FrameWriter empty, QueueBudget& budget) : writer(std::move(empty)), queued(budget) {}
        std::size_t waiting() const { return frame.size() + next.size() + writer.bytes(); }

        std::string name;  ///< host name to resolve; empty: the address is an IP address
        std::string port;
        std::string at;                     ///< IP address and port that the gateway dials
        std::shared_ptr<ZmqSocket> socket;  ///< nullptr while the host name has no address
        wire::FrameWriter writer;
        Bytes frame;  ///< complete, but not accepted by ZeroMQ yet
        Bytes next;   ///< complete as well: was queued behind a frame that was dropped, or in another protocol
        QueueBudget::Charge queued;
        Instant used;
        Instant waiting_since;
        std::string why;                                              ///< why there is no connection
        bool is_new = true;                                           ///< It has not tried to open a socket yet.
        bool dirty = false;                                           ///< in the list for the end of this turn
        bool greets = false;                                          ///< `frame` is the greeting
        bool is_doubted = false;                                      ///< nothing could be sent to where it connects to
        std::shared_ptr<const BackgroundGateway::Way> way = nullptr;  ///< where the socket connects to
        std::optional<Instant> lost_since = std::nullopt;             ///< nothing could be sent since then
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
    std::size_t addresses_kept_;  ///< Beyond this number, a new socket replaces an idle one.
    Duration stale_;
    DnsResolver names_;
    std::map<std::string, std::unique_ptr<Sender>, std::less<>> senders_;  ///< by address, as given
    std::vector<std::string> dirty_;
    Instant no_idle_until_{0};  ///< Until then make_room() would find nothing.
    Timer ticker_;
    bool serving_ = false;
};

}  // namespace ashlar::host
