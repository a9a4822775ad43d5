#include "host/peers/request_transport.h"

#include <algorithm>
#include <boost/asio/error.hpp>

#include "host/net/bound_port.h"
#include "kit/text.h"
#include "ledger/ledger.h"

namespace ashlar::host {
namespace {

using boost::asio::ip::tcp;
using boost::system::error_code;

constexpr std::size_t scratch_bytes = 256 * 1024;
constexpr Instant not_armed{INT64_MAX};
/// A timer that fires this much too late shows that this process was paused: its peers were not silent.
constexpr Duration stall = seconds(1);
/// Pause after a failed accept, most likely for lack of descriptors.
constexpr Duration accept_rest = milliseconds(500);
constexpr std::size_t links_ticked_singly = 16;

}  // namespace

RequestTransport::RequestTransport(PeerContext shared, PeerLimits limits, QueueBudget& budget)
    : shared_(shared),
      limits_(limits),
      budget_(budget),
      notes_({shared.meter, "peers", "peer_link"}, shared.log),
      counters_(notes_.counters()),
      acceptor_(shared.reactor.io()),
      timer_(shared.reactor),
      scratch_(scratch_bytes, '\0') {
    shared_.reactor.at_turn_end([this] { end_turn(); });
}

RequestTransport::~RequestTransport() {
    serving_ = false;
    std::vector<Shared> all = connections_;
    for (auto& connection : all) connection->close(PeerProblem::closed_shutdown, "");
}

Result<std::string> RequestTransport::bind(const ListenAddress& address) {
    return bind_port(acceptor_, address, "peers");
}

Result<void> RequestTransport::listen() {
    return listen_port(acceptor_, "peers");
}

Result<void> RequestTransport::serve(PeerSelf self) {
    self_ = std::move(self);
    cluster_ = wire::cluster_mark(self_.greeting.cluster);
    if (auto listening = listen(); !listening) return listening;
    serving_ = true;
    accept();
    wake_by(now() + limits_.heartbeat);
    return {};
}

bool RequestTransport::send(const port::Peer& to, const wire::Message& message) {
    PeerEntry* way = connect_to(to);
    bool is_taken = way != nullptr && way->connection->say(message, to.protocol);
    (is_taken ? counters_.messages_out : counters_.not_taken).add();
    return is_taken;
}

/// Returns the entry of a node with a connection, dialling if needed, or nullptr.
RequestTransport::PeerEntry* RequestTransport::connect_to(const port::Peer& to) {
    if (!serving_ || to.node.value == 0 || to.node == self_.sender.node) return nullptr;
    auto found = peers_.find(to.node);
    if (found == peers_.end()) {
        if (peers_.size() >= wire::members_max) return nullptr;
        found = peers_.emplace(to.node, PeerEntry{}).first;
    }
    PeerEntry& way = found->second;
    way.used = now();
    if (way.address != to.address) {
        way.address = std::string(to.address);
        Shared old = way.connection;
        if (old && old->dialled()) old->close(PeerProblem::closed_moved, "the node has moved to another address");
        way.next_dial = Instant{};
        way.failures = 0;
    }
    if (!way.connection && (now() < way.next_dial || !dial(to.node, way))) return nullptr;
    return &way;
}

bool RequestTransport::dial(NodeId node, PeerEntry& way) {
    auto there = parse_address(way.address);
    if (!there) {
        notes_.tell(LogLevel::warn, way.address, PeerProblem::dial_failed, there.error().detail, now());
        way.next_dial = now() + limits_.refused_rest;
        return false;
    }
    way.connection = std::make_shared<PeerConnection>(*this, node, way.address);
    enlist(way.connection);
    counters_.dialled.add();
    way.connection->dial(*there);
    wake_by(now() + limits_.handshake);
    return true;
}

void RequestTransport::accept() {
    accepting_ = true;
    acceptor_.async_accept([this](const error_code& error, tcp::socket socket) {
        accepting_ = false;
        if (!acceptor_.is_open()) return;
        if (error && error != boost::asio::error::connection_aborted) {
            counters_.accept_failed.add();
            return wake_by(now() + accept_rest);
        }
        if (!error) admit(std::move(socket));
        accept();
    });
}

void RequestTransport::admit(tcp::socket socket) {
    error_code gone;
    std::string address = remote_address(socket, gone).to_string();
    if (gone) return;
    auto here = per_address_.find(address);
    const PeerProblem why = accepted_ >= limits_.connections ? PeerProblem::refused_connections
                            : here != per_address_.end() && here->second >= limits_.connections_per_address
                                ? PeerProblem::refused_connections_per_address
                                : PeerProblem::none;
    if (why != PeerProblem::none)
        return notes_.tell(LogLevel::warn, address, why, "too many connections (limits.peer_connections)", now());
    ++accepted_;
    ++per_address_[address];
    auto connection = std::make_shared<PeerConnection>(*this, std::move(socket), address);
    enlist(connection);
    counters_.accepted.add();
    connection->start();
    wake_by(now() + limits_.handshake);
}

void RequestTransport::enlist(Shared connection) {
    connections_.push_back(std::move(connection));
    counters_.open.set(static_cast<std::int64_t>(connections_.size()));
}

void RequestTransport::greeted(PeerConnection& connection, const wire::Greeting& greeting) {
    const wire::Sender& peer = connection.peer();
    const std::string id = kit::hex16(peer.node.value);
    notes_.mention(LogLevel::info, kit::text(connection.dialled() ? "to " : "from ", id),
                   kit::text(connection.dialled() ? "to " : "from ", connection.address(), ": node '", greeting.name,
                             "' (", id, "), incarnation ", ledger::incarnation_of(peer.incarnation)),
                   now());
    // A node that restarted has lost its connections, and a connection of an earlier incarnation is stale.
    std::vector<Shared> all = connections_;
    for (const Shared& other : all)
        if (other->greeted() && other->peer().node == peer.node && other->peer().incarnation > peer.incarnation)
            return connection.close(PeerProblem::refused_stale_incarnation,
                                    "a newer incarnation of this node is connected");
    for (const Shared& other : all) {
        if (other.get() == &connection || !other->greeted() || other->peer().node != peer.node) continue;
        if (other->peer().incarnation < peer.incarnation)
            other->close(PeerProblem::closed_superseded, "the node has reconnected");
    }
    if (peers_.size() >= wire::members_max && !peers_.contains(peer.node)) return;
    PeerEntry& way = peers_[peer.node];
    // An earlier dial may hang although this connection works.
    Shared hanging = way.connection;
    if (!hanging || !hanging->greeted()) way.connection = connection.shared_from_this();
    // The dial stays open, to fail by itself or to become a second connection. If both nodes dialled at once, each
    // would otherwise close the connection that the other has just chosen.
    if (hanging && hanging != way.connection) hanging->hand_over(connection);
    wake_by(now() + limits_.heartbeat);
}

/// A node that dials again has lost its earlier connection. Closes that one only at the first message: the peer may
/// have looked for another node here, and then hangs up.
void RequestTransport::spoken(PeerConnection& connection) {
    if (connection.dialled()) return;
    std::vector<Shared> all = connections_;
    for (const Shared& earlier : all) {
        if (earlier.get() == &connection) return;
        if (earlier->greeted() && !earlier->dialled() && earlier->peer().node == connection.peer().node)
            earlier->close(PeerProblem::closed_superseded, "the node has reconnected");
    }
}

Bytes& RequestTransport::plain_scratch() {
    if (plain_scratch_.empty()) plain_scratch_.resize(scratch_bytes + TlsSession::more_room);
    return plain_scratch_;
}

bool RequestTransport::dials_with_tls(const std::string& address) {
    if (security_mode() != SecurityMode::both) return security_mode() == SecurityMode::required;
    std::erase_if(plain_until_, [this](const auto& one) { return one.second <= now(); });
    return !plain_until_.contains(address);
}

void RequestTransport::dial_plainly(const std::string& address) {
    plain_until_[address] = now() + limits_.plain;
}

void RequestTransport::security_changed() {
    if (security_mode() == SecurityMode::off) return;
    const std::vector<Shared> all = connections_;
    for (const Shared& connection : all) {
        if (connection->session() != nullptr) {
            if (const auto why = security_->revoked_node(*connection->session()))
                connection->close(PeerProblem::refused_identity, why->detail);
        } else if (security_mode() == SecurityMode::required) {
            connection->close(PeerProblem::closed_superseded, "TLS is now required");
        }
    }
}

void RequestTransport::heard(const wire::Sender& from, View proven_name, const wire::Message& message) {
    counters_.messages_in.add();
    shared_.handler.heard(from, proven_name, port::Channel::link, message);
}

void RequestTransport::closed(PeerConnection& connection, PeerProblem problem, const std::string& sentence) {
    Shared self = connection.shared_from_this();
    std::erase(connections_, self);
    counters_.open.set(static_cast<std::int64_t>(connections_.size()));
    if (!connection.dialled()) {
        --accepted_;
        auto here = per_address_.find(connection.address());
        if (here != per_address_.end() && --here->second == 0) per_address_.erase(here);
    }
    if (!serving_) return;
    // The other node does not say why it closes a link. If no request can be waiting for an answer, it does not matter.
    const bool was_hung_up = problem == PeerProblem::closed_by_peer || problem == PeerProblem::closed_error;
    if (problem == PeerProblem::closed_idle ||
        (was_hung_up && connection.greeted() && now() - connection.last_message() >= limits_.unused))
        return retire(self);
    bool is_refused = is_refusal(problem);
    bool is_ours = connection.greeted() || connection.dialled();
    // A dial to a free port of this machine may connect to itself. That needs no long pause.
    bool may_rest = is_refused && problem != PeerProblem::refused_self;
    notes_.tell(is_refused ? LogLevel::warn
                : is_ours  ? LogLevel::info
                           : LogLevel::debug,
                connection.address(), problem, sentence, now());
    // A later incarnation of the node is connected, and its connections are fine.
    if (!is_ours || problem == PeerProblem::refused_stale_incarnation) return;
    NodeId node = connection.peer().node;
    auto found = peers_.find(node);
    const bool was_way = found != peers_.end() && found->second.connection == self;
    // No message went over this connection, in either direction.
    if (!was_way && !connection.dialled() && !connection.has_spoken()) return;
    if (was_way) {
        found->second.connection = other_of(node);
        if (connection.dialled()) note_failure(found->second, connection, may_rest);
        // Another node runs at that address. Dial it again only if there is something to send.
        if (problem == PeerProblem::refused_another_node) found->second.failures = 0;
    }
    // A connection without a greeting carried no message; those queued for it were handed over.
    bool is_replaced = found != peers_.end() && found->second.connection && found->second.connection->greeted();
    if (connection.greeted() || !is_replaced) tell_lost(node);
}

/// Forgets an idle link that was closed. The next message dials again at once.
void RequestTransport::retire(const Shared& connection) {
    notes_.tell(LogLevel::debug, connection->address(), PeerProblem::closed_idle, "an idle link was closed", now());
    const auto found = peers_.find(connection->peer().node);
    if (found == peers_.end() || found->second.connection != connection) return;
    found->second.connection = other_of(found->first);
    found->second.failures = 0;
    found->second.next_dial = Instant{};
}

RequestTransport::Shared RequestTransport::other_of(NodeId node) const {
    for (const Shared& other : connections_)
        if (other->greeted() && other->peer().node == node) return other;
    return nullptr;
}

void RequestTransport::note_failure(PeerEntry& way, const PeerConnection& connection, bool is_refused) {
    // A connection that lasted a while resets the pause.
    if (connection.greeted() && now() - connection.opened() > limits_.redial_max) way.failures = 0;
    std::int64_t pause = limits_.redial_min.us << std::min<std::uint32_t>(way.failures, 16);
    pause = is_refused ? limits_.refused_rest.us : std::min(pause, limits_.redial_max.us);
    pause = pause / 2 + static_cast<std::int64_t>(shared_.random.next() % static_cast<std::uint64_t>(pause / 2 + 1));
    ++way.failures;
    way.next_dial = now() + microseconds(pause);
    wake_by(way.next_dial);
}

void RequestTransport::tell_lost(NodeId node) {
    lost_.push_back(node);
    // Posted, since the node may be in the middle of a send.
    if (lost_.size() > 1) return;
    shared_.reactor.post([this] {
        std::vector<NodeId> all;
        all.swap(lost_);
        for (NodeId one : all) shared_.handler.lost(one);
    });
}

void RequestTransport::account(std::size_t held, std::size_t before) {
    unread_ = unread_ - before + held;
    counters_.unread_bytes.set(static_cast<std::int64_t>(unread_));
}

void RequestTransport::wake_by(Instant when) {
    if (when >= wakes_at_) return;
    wakes_at_ = when;
    timer_.after(std::max(when - now(), Duration{0}), [this] { tick(); });
}

void RequestTransport::tick() {
    Instant time = now();
    bool stood_still = wakes_at_ != not_armed && time - wakes_at_ > stall;
    wakes_at_ = not_armed;
    Instant next = time + limits_.unused;
    std::vector<Shared> all = connections_;
    for (const Shared& connection : all) {
        if (stood_still) connection->forgive(time);
        next = std::min(next, connection->sweep(time));
    }
    next = std::min(next, redial(time));
    if (!accepting_ && acceptor_.is_open()) accept();
    // Every tick wakes the node and visits all links, so a node with many of them lets their deadlines gather.
    const bool gathers = has_many_links() || connections_.size() > links_ticked_singly;
    const Duration least = gathers ? microseconds(limits_.heartbeat.us / 8) : milliseconds(1);
    wake_by(std::max(next, time + least));
}

Instant RequestTransport::redial(Instant time) {
    Instant next = not_armed;
    for (auto at = peers_.begin(); at != peers_.end();) {
        PeerEntry& way = at->second;
        if (!way.connection && time - way.used > limits_.unused) {
            at = peers_.erase(at);
            continue;
        }
        if (!way.connection && way.failures != 0 && time >= way.next_dial) dial(at->first, way);
        if (!way.connection && way.failures != 0) next = std::min(next, way.next_dial);
        ++at;
    }
    return next;
}

void RequestTransport::end_turn() {
    std::vector<Shared> now_dirty;
    now_dirty.swap(dirty_);
    for (const Shared& connection : now_dirty) connection->turn_ended();
    now_dirty.clear();
    if (!dirty_.empty())
        shared_.reactor.run_again();
    else
        dirty_.swap(now_dirty);  // keeps the list's memory
}

}  // namespace ashlar::host
