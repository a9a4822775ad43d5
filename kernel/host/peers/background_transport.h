// The background transport: gossip, probes, consensus and hints, over ZeroMQ. No client waits for its messages.
//
// One ROUTER socket receives; one DEALER socket per address sends (background_senders.h). Messages to one address
// within a turn leave as one ZeroMQ message, which is one frame (wire/frame.h). Replies are separate messages from the
// peer's DEALER. A message that cannot be sent is dropped after a moment, since all senders on this transport repeat
// theirs. Frames from foreign programs and other clusters are counted and dropped. A greeting goes first, only so that
// the log can name the other cluster. Sockets, connections, message size, incomplete messages (background_inbound.h)
// and queues are bounded.
//
// The connections to other nodes are those of the gateway (background_gateway.h).
//
// Loop only: ZeroMQ's I/O thread never runs this code. Lives as long as the loop runs.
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

    /// Goes over to the mode that `security` has now.
    void security_changed();
    /// Binds the port without receiving yet. Returns the real address, which matters for port 0. Fails with io.
    Result<std::string> bind(const ListenAddress& address);
    /// Starts to receive, and to send with this identity. Call it again to change the identity.
    void serve(PeerSelf self);
    /// False: not accepted, because the message is too large, too much waits, or the address is invalid. Uses only the
    /// address and the protocol of `to`.
    bool send(const port::Peer& to, const wire::Message& message) { return senders_.send(to, message); }
    std::optional<BackgroundSenders::Lost> lost(View address) const { return senders_.lost(address); }
    const std::string& newest_refusal() const { return notes_.newest_refusal(); }
    /// Adds the names of the nodes that are connected with TLS.
    void tell_encrypted(std::set<std::string>& names) const { gateway_.tell_encrypted(names); }
    /// A message of this node came back to it: it knows an address of its own.
    bool reaches_itself() const { return reaches_itself_; }

private:
    void drain();
    void take_one();
    void take_frame(View frame, const std::string& from, View proven_name);
    Instant now() { return shared_.reactor.now().steady; }

    PeerContext shared_;
    PeerErrorLog notes_;
    Meter::Counter& own_frames_;
    PeerSelf self_;
    std::uint64_t cluster_ = 0;
    zmq::context_t context_;
    PortSecurity& security_;
    SecurityMode mode_;          ///< in which it works now
    BackgroundGateway gateway_;  ///< ends after the sockets, whose last messages it passes on
    std::shared_ptr<ZmqSocket> listener_;
    BackgroundInbound connections_;
    BackgroundSenders senders_;
    bool drains_again_ = false;  ///< drain() is already posted
    bool reaches_itself_ = false;
    bool serving_ = false;
    wire::Message message_;  ///< the message being handled; its memory is reused
};

}  // namespace ashlar::host
