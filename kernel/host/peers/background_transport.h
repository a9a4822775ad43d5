// The background transport, which carries gossip, probes, consensus and hints over ZeroMQ. No client waits for its
// messages.
//
// One ROUTER socket receives, and one DEALER socket per address sends (see background_senders.h). Messages to one
// address within a turn are sent as one ZeroMQ message, which is one frame (see wire/frame.h). Replies are separate
// messages from the peer's DEALER. A message that cannot be sent is soon dropped, since all users of this transport
// retry. Frames from foreign programs and other clusters are counted and dropped. A greeting is sent first, only so
// that the log can name the other cluster. Sockets, connections, message sizes, incomplete messages (see
// background_inbound.h) and queues are all bounded.
//
// All connections to other nodes pass through the gateway (see background_gateway.h).
//
// Use the class only on the event loop, and keep it alive while the loop runs. ZeroMQ's I/O thread never runs this
// code.
#pragma once

#include <memory>
#include <set>
#include <string>

#include "host/net/listen_address.h"
#include "host/peers/background_gateway.h"
#include "host/peers/background_inbound.h"
#include "host/peers/background_senders.h"
#include "host/peers/peer_context.h"
#include "host/peers/peer_error_log.h"
#include "host/peers/zmq_socket.h"
#include "wire/frame.h"

namespace ashlar::host {

class BackgroundTransport {
public:
    BackgroundTransport(PeerContext shared, const PeerLimits& limits, QueueBudget& budget, PortSecurity& security,
                        DnsResolver::LookUp look_up = host::look_up);
    ~BackgroundTransport();
    BackgroundTransport(const BackgroundTransport&) = delete;
    BackgroundTransport& operator=(const BackgroundTransport&) = delete;

    /// Applies the current security mode, and disconnects nodes whose certificates are no longer accepted.
    void security_changed();
    /// Binds the port without receiving yet. Returns the bound address, which matters for port 0. Fails with io.
    Result<std::string> bind(const ListenAddress& address);
    /// Starts to receive, and to send with this identity. Call it again to change the identity.
    void serve(PeerSelf self);
    /// Queues a message. Returns false if the message is too large, the queue is full or the address is invalid. Only
    /// the address and the protocol of `to` are used.
    bool send(const port::Peer& to, const wire::Message& message) { return senders_.send(to, message); }
    std::optional<BackgroundSenders::Lost> lost(View address) const { return senders_.lost(address); }
    const std::string& newest_refusal() const { return notes_.newest_refusal(); }
    /// Adds the names of the nodes that are connected with TLS.
    void add_encrypted_peers(std::set<std::string>& names) const { gateway_.add_encrypted_peers(names); }
    /// Whether this node has received one of its own messages, which shows that an address it sends to is its own.
    bool reaches_itself() const { return reaches_itself_; }

private:
    void drain();
    void receive_one();
    void handle_frame(View frame, const std::string& from, View proven_name);
    Instant now() { return shared_.reactor.now().steady; }

    PeerContext shared_;
    PeerErrorLog notes_;
    Meter::Counter& own_frames_;
    PeerSelf self_;
    std::uint64_t cluster_ = 0;
    zmq::context_t context_;
    PortSecurity& security_;
    SecurityMode mode_;  ///< The mode that is currently applied.
    /// Declared before the sockets, so that it outlives them and relays their last messages.
    BackgroundGateway gateway_;
    std::shared_ptr<ZmqSocket> listener_;
    BackgroundInbound connections_;
    BackgroundSenders senders_;
    bool drains_again_ = false;  ///< Whether a call of drain() has already been posted.
    bool reaches_itself_ = false;
    bool serving_ = false;
    wire::Message message_;  ///< The message being handled. It is a member so that its memory is reused.
};

}  // namespace ashlar::host
