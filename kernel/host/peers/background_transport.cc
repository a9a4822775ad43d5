#include "host/peers/background_transport.h"

#include <chrono>
#include <utility>

#include "host/peers/handshake.h"
#include "kit/text.h"

namespace ashlar::host {
namespace {

/// Messages handled in one go; clients wait meanwhile.
constexpr int heard_at_once = 64;
constexpr std::chrono::milliseconds port_rest{50};
constexpr int quiet_tries = 40;

View bytes_of(const zmq::message_t& part) {
    return {part.data<char>(), part.size()};
}

/// The connection it came on, which may be closed by now.
int descriptor_of(zmq::message_t& part) {
    return ::zmq_msg_get(part.handle(), ZMQ_SRCFD);
}

}  // namespace

BackgroundTransport::BackgroundTransport(PeerContext shared, const PeerLimits& limits, DnsResolver::LookUp look_up)
    : shared_(shared),
      limits_(limits),
      notes_({shared.meter, "background", "background"}, shared.log),
      own_frames_(shared.meter.status_only("background_frames_of_this_node")),
      retry_(shared.reactor.io()),
      connections_(shared, limits, notes_),
      senders_(shared, limits, notes_, context_, std::move(look_up)) {}

BackgroundTransport::~BackgroundTransport() = default;

void BackgroundTransport::secure(PortSecurity& security, std::string directory) {
    security_ = &security;
    directory_ = std::move(directory);
    mode_ = security.mode();
    if (mode_ != SecurityMode::off) make_gateway();
}

void BackgroundTransport::make_gateway() {
    gateway_ = std::make_unique<BackgroundGateway>(shared_, limits_, notes_, *security_, directory_);
    connections_.ask(*gateway_);
    senders_.go_through(gateway_.get());
}

Result<std::string> BackgroundTransport::bind(const ListenAddress& address) {
    auto ear = ZmqSocket::make(shared_.reactor, context_, zmq::socket_type::router);
    if (!ear) return ear.error();
    if (auto attended = connections_.watch(context_, **ear); !attended) return attended.error();
    listener_ = std::move(*ear);
    address_ = address;
    auto bound = gateway_ ? bind_gateway() : listener_->bind(address, "background");
    if (!bound) return bound;
    auto real = parse_address(*bound);
    if (!real) return real.error();
    address_.port = real->port;
    return address_text(address.host, real->port);
}

Result<std::string> BackgroundTransport::bind_gateway() {
    auto bound = gateway_->bind(address_);
    if (!bound) return bound;
    auto inner = gateway_->inner_endpoint();
    if (!inner) return inner.error();
    if (auto listening = listener_->bind_here(*inner); !listening) return listening.error();
    if (auto serving = gateway_->serve(); !serving) return serving.error();
    return bound;
}

void BackgroundTransport::security_changed() {
    if (security_ == nullptr || std::exchange(mode_, security_->mode()) == security_->mode()) return;
    if (!gateway_) {
        make_gateway();
        listener_->unbind();
        take_over_port(0);
    }
    // What others send again goes the new way.
    senders_.serve(self_);
    if (mode_ == SecurityMode::required) connections_.disconnect_unproven();
}

/// ZeroMQ gives up the port in a thread of its own.
void BackgroundTransport::take_over_port(int tries) {
    const auto bound = bind_gateway();
    if (bound) return;
    if (tries == quiet_tries)
        notes_.tell(LogLevel::warn, address_text(address_.host, address_.port), PeerProblem::closed_error,
                    kit::text("cannot take TLS connections yet: ", bound.error().detail), now());
    retry_.expires_after(port_rest);
    retry_.async_wait([this, tries](const boost::system::error_code& stopped) {
        if (!stopped) take_over_port(tries + 1);
    });
}

void BackgroundTransport::serve(PeerSelf self) {
    self_ = std::move(self);
    cluster_ = wire::cluster_mark(self_.greeting.cluster);
    senders_.serve(self_);
    if (std::exchange(serving_, true)) return;
    connections_.begin([this] { drain(); });
    listener_->watch([this] { drain(); });
    // The descriptor only reports changes: handle what arrived before the watch began.
    shared_.reactor.post([this] { drain(); });
}

void BackgroundTransport::drain() {
    for (int n = 0; n < heard_at_once; ++n) {
        if (!listener_->readable()) return connections_.all_heard();
        take_one();
    }
    // The descriptor does not report again what is still there.
    if (std::exchange(drains_again_, true)) return;
    shared_.reactor.post([this] {
        drains_again_ = false;
        drain();
    });
}

void BackgroundTransport::take_one() {
    zmq::message_t identity;
    zmq::message_t frame;
    if (!listener_->receive(identity) || !identity.more() || !listener_->receive(frame)) return;
    if (!frame.more()) {
        const BackgroundInbound::Origin from = connections_.heard(descriptor_of(frame), frame.size());
        return take_frame(bytes_of(frame), from.address, from.proven_name);
    }
    for (bool more = true; more;) {
        zmq::message_t rest;
        more = listener_->receive(rest) && rest.more();
    }
    notes_.tell(LogLevel::warn, connections_.heard(descriptor_of(frame), 0).address, PeerProblem::refused_malformed,
                "a message of several parts", now());
    connections_.disconnect(descriptor_of(frame));
}

void BackgroundTransport::take_frame(View frame, const std::string& from, View proven_name) {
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
    // The seeds may include this node's own address, or another process has this node's identity. The roster detects
    // the latter from its gossip.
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
