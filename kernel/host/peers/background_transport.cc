#include "host/peers/background_transport.h"

#include <utility>

#include "host/peers/handshake.h"

namespace ashlar::host {
namespace {

/// How many received messages are handled in a row. This bounds how long client requests have to wait.
constexpr int messages_at_once = 64;
/// Twice the number of addresses, because ZeroMQ still counts a closed socket for a moment after it has been replaced.
constexpr int sockets_max = 2 * BackgroundSenders::addresses_max;

View bytes_of(const zmq::message_t& part) {
    return {part.data<char>(), part.size()};
}

/// Returns the descriptor of the connection on which a message arrived. That connection may have closed since.
int descriptor_of(zmq::message_t& part) {
    return ::zmq_msg_get(part.handle(), ZMQ_SRCFD);
}

}  // namespace

BackgroundTransport::BackgroundTransport(PeerContext shared, const PeerLimits& limits, QueueBudget& budget,
                                         PortSecurity& security, DnsResolver::LookUp look_up)
    : shared_(shared),
      notes_({shared.meter, "background", "background"}, shared.log),
      own_frames_(shared.meter.status_only("background_frames_of_this_node")),
      context_(1, sockets_max),
      security_(security),
      mode_(security.mode()),
      gateway_(shared, limits, notes_, security),
      connections_(shared, limits, notes_, gateway_),
      senders_(shared, limits, budget, notes_, context_, gateway_, std::move(look_up)) {}

BackgroundTransport::~BackgroundTransport() = default;

Result<std::string> BackgroundTransport::bind(const ListenAddress& address) {
    auto ear = ZmqSocket::make(shared_.reactor, context_, zmq::socket_type::router);
    if (!ear) return ear.error();
    if (auto attended = connections_.watch(context_, **ear); !attended) return attended.error();
    listener_ = std::move(*ear);
    if (auto listening = listener_->bind(gateway_.inner_endpoint()); !listening) return listening.error();
    return gateway_.listen(address);
}

void BackgroundTransport::security_changed() {
    if (security_.mode() != SecurityMode::off) gateway_.close_revoked();
    if (std::exchange(mode_, security_.mode()) == security_.mode()) return;
    // Drop the outgoing connections, so that retried messages use new connections in the new mode.
    senders_.serve(self_);
    if (mode_ == SecurityMode::required) connections_.disconnect_unproven();
}

void BackgroundTransport::serve(PeerSelf self) {
    self_ = std::move(self);
    cluster_ = wire::cluster_mark(self_.greeting.cluster);
    senders_.serve(self_);
    if (std::exchange(serving_, true)) return;
    connections_.begin([this] { drain(); });
    listener_->watch([this] { drain(); });
    // ZeroMQ's descriptor is edge-triggered, so handle the messages that arrived before the watch began.
    shared_.reactor.post([this] { drain(); });
}

void BackgroundTransport::drain() {
    for (int n = 0; n < messages_at_once; ++n) {
        if (!listener_->readable()) return connections_.all_heard();
        receive_one();
    }
    // ZeroMQ's descriptor will not signal the remaining messages again, so schedule another round.
    if (std::exchange(drains_again_, true)) return;
    shared_.reactor.post([this] {
        drains_again_ = false;
        drain();
    });
}

void BackgroundTransport::receive_one() {
    zmq::message_t identity;
    zmq::message_t frame;
    if (!listener_->receive(identity) || !identity.more() || !listener_->receive(frame)) return;
    if (!frame.more()) {
        const BackgroundInbound::Origin from = connections_.heard(descriptor_of(frame), frame.size());
        return handle_frame(bytes_of(frame), from.address, from.proven_name);
    }
    for (bool more = true; more;) {
        zmq::message_t rest;
        more = listener_->receive(rest) && rest.more();
    }
    notes_.tell(LogLevel::warn, connections_.heard(descriptor_of(frame), 0).address, PeerProblem::refused_malformed,
                "unexpected multipart message", now());
    connections_.disconnect(descriptor_of(frame));
}

void BackgroundTransport::handle_frame(View frame, const std::string& from, View proven_name) {
    auto refuse = [&](PeerProblem problem, View sentence) {
        notes_.tell(LogLevel::warn, from, problem, sentence, now());
    };
    auto reader = wire::FrameReader::open(frame, cluster_);
    if (!reader && reader.error().code == Code::not_authorized)
        return refuse(PeerProblem::refused_cluster, other_cluster(self_, frame));
    if (!reader)
        return refuse(
            reader.error().code == Code::unsupported ? PeerProblem::refused_protocol : PeerProblem::refused_malformed,
            reader.error().detail);
    // A frame carries this node's ID if the seeds include its own address, or if another process has its identity. The
    // membership module detects the second case from the gossip.
    const bool is_own = reader->sender().node == self_.sender.node;
    reaches_itself_ = reaches_itself_ || reader->sender() == self_.sender;
    (is_own ? own_frames_ : notes_.counters().frames_in).add();
    notes_.counters().bytes_in.add(static_cast<std::int64_t>(frame.size()));
    while (reader->next(message_)) {
        if (std::holds_alternative<wire::Greeting>(message_)) continue;
        if (is_own && !std::holds_alternative<wire::GossipDelta>(message_)) continue;
        notes_.counters().messages_in.add();
        shared_.handler.heard(reader->sender(), proven_name, port::Channel::background, message_);
    }
    if (reader->bad()) refuse(PeerProblem::refused_malformed, "malformed messages in a frame with a valid checksum");
}

}  // namespace ashlar::host
