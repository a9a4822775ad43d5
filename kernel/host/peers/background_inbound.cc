#include "host/peers/background_inbound.h"

#include <algorithm>
#include <cstring>

namespace ashlar::host {
namespace {

constexpr const char* reports_at = "inproc://visitors";
constexpr int reports_at_once = 256;
constexpr Duration between_looks = milliseconds(50);
/// The header size that is assumed for every ZeroMQ message. A message of up to 255 bytes has a header of only 2 bytes,
/// so look() caps the bytes counted as handled at the bytes actually received.
constexpr std::uint64_t head_bytes = 9;
/// How many checks of the memory limits may be skipped in a row while complete messages wait to be handled.
constexpr int unjudged_max = 4;

}  // namespace

BackgroundInbound::BackgroundInbound(PeerContext shared, const PeerLimits& limits, PeerErrorLog& notes,
                                     BackgroundGateway& gateway)
    : shared_(shared),
      limits_(limits),
      notes_(notes),
      gateway_(gateway),
      open_(notes.counters().open),
      unread_(notes.counters().unread_bytes),
      timer_(shared.reactor) {}

Result<void> BackgroundInbound::watch(zmq::context_t& context, ZmqSocket& ear) {
    if (auto watched = ear.monitor(reports_at); !watched) return watched;
    auto reports = ZmqSocket::make(shared_.reactor, context, zmq::socket_type::pair);
    if (!reports) return reports.error();
    reports_ = std::move(*reports);
    return reports_->connect(reports_at);
}

void BackgroundInbound::begin(std::function<void()> drain) {
    drain_ = std::move(drain);
    reports_->watch([this] { read_reports(); });
    shared_.reactor.post([this] { read_reports(); });
    await();
}

void BackgroundInbound::read_reports() {
    for (int n = 0; n < reports_at_once; ++n)
        if (!read_report()) return;
    shared_.reactor.post([this] { read_reports(); });
}

/// Handles one of ZeroMQ's reports of an opened or closed connection, or returns false if none is waiting. A report has
/// two parts: the event with its descriptor, and the listening address.
bool BackgroundInbound::read_report() {
    zmq::message_t report;
    zmq::message_t endpoint;
    if (!reports_->readable() || !reports_->receive(report) || !reports_->receive(endpoint)) return false;
    std::uint16_t event = 0;
    std::int32_t descriptor = 0;
    if (report.size() < sizeof event + sizeof descriptor) return true;
    std::memcpy(&event, report.data(), sizeof event);
    std::memcpy(&descriptor, report.data<char>() + sizeof event, sizeof descriptor);
    event == ZMQ_EVENT_ACCEPTED ? connection_opened(descriptor) : connection_closed(descriptor);
    return true;
}

void BackgroundInbound::connection_opened(int descriptor) {
    connection_closed(descriptor);
    Connection connection{nullptr, {}, 0, 0, true};
    if (const BackgroundGateway::Guest* guest = gateway_.guest_of(descriptor)) {
        connection.relay = guest->relay;
        connection.from = {guest->address, guest->relay->proven_name()};
    }
    notes_.counters().accepted.add();
    Share& share = shares_[connection.from.address];
    const PeerProblem why = counted_connections_ >= limits_.connections ? PeerProblem::refused_connections
                            : share.visitors >= limits_.connections_per_address
                                ? PeerProblem::refused_connections_per_address
                                : PeerProblem::none;
    ++share.visitors;
    ++counted_connections_;
    auto place = connections_.emplace(descriptor, std::move(connection)).first;
    open_.set(static_cast<std::int64_t>(connections_.size()));
    if (why != PeerProblem::none) refuse(place, why, "too many connections (limits.peer_connections)");
}

void BackgroundInbound::connection_closed(int descriptor) {
    auto found = connections_.find(descriptor);
    if (found == connections_.end()) return;
    if (found->second.is_counted) discount(found->second);
    connections_.erase(found);
    open_.set(static_cast<std::int64_t>(connections_.size()));
}

void BackgroundInbound::discount(Connection& connection) {
    connection.is_counted = false;
    --counted_connections_;
    auto share = shares_.find(connection.from.address);
    if (--share->second.visitors == 0) shares_.erase(share);
}

void BackgroundInbound::disconnect(int descriptor) {
    auto found = connections_.find(descriptor);
    if (found == connections_.end() || !found->second.is_counted) return;
    discount(found->second);
    if (found->second.relay) found->second.relay->close();
}

void BackgroundInbound::disconnect_unproven() {
    std::vector<int> all;
    for (const auto& [descriptor, connection] : connections_)
        if (connection.from.proven_name.empty()) all.push_back(descriptor);
    for (const int descriptor : all) disconnect(descriptor);
}

void BackgroundInbound::refuse(Place at, PeerProblem problem, const std::string& sentence) {
    notes_.tell(LogLevel::warn, at->second.from.address, problem, sentence, shared_.reactor.now().steady);
    disconnect(at->first);
}

BackgroundInbound::Origin BackgroundInbound::heard(int descriptor, std::size_t bytes) {
    auto found = connections_.find(descriptor);
    if (found == connections_.end()) {
        read_reports();  // The message arrived before ZeroMQ's report of its connection was read.
        found = connections_.find(descriptor);
    }
    if (found == connections_.end()) return {"an unknown address", {}};
    Connection& connection = found->second;
    connection.handled += bytes + head_bytes;
    // If the last check left no complete message waiting, the bytes received until then ended within this message. All
    // of those bytes are therefore handled now, including any ZeroMQ heartbeats among them.
    if (heard_all_since_ == looks_) connection.handled = std::max(connection.handled, connection.received);
    return connection.from;
}

void BackgroundInbound::look() {
    ++looks_;
    for (auto& [descriptor, connection] : connections_) {
        if (connection.relay) connection.received = connection.relay->handed_over();
        // Cap the count, which may include messages from an earlier connection that had the same descriptor.
        connection.handled = std::min(connection.handled, connection.received);
    }
    drain_();
    if (heard_all_since_ == looks_) gateway_.all_heard();
    // While complete messages are waiting for the event loop, a backlog is not the peer's fault, so the memory limits
    // are not enforced. This happens only a few times in a row, so that a flood of messages cannot disable the limits.
    if (heard_all_since_ != looks_ && ++unjudged_ < unjudged_max) return;
    unjudged_ = 0;
    judge();
}

void BackgroundInbound::judge() {
    left_ = 0;
    for (auto& [address, share] : shares_) share.left = 0;
    for (auto& [descriptor, connection] : connections_) {
        if (!connection.is_counted || connection.left() == 0) continue;
        left_ += connection.left();
        shares_[connection.from.address].left += connection.left();
    }
    unread_.set(static_cast<std::int64_t>(left_));
    while (left_ > std::min(limits_.background_unread_bytes, limits_.background_unread_bytes_per_address)) {
        Place worst = connections_.end();
        for (auto at = connections_.begin(); at != connections_.end(); ++at) {
            if (!at->second.is_counted) continue;
            bool is_over = left_ > limits_.background_unread_bytes ||
                           shares_[at->second.from.address].left > limits_.background_unread_bytes_per_address;
            if (is_over && (worst == connections_.end() || at->second.left() > worst->second.left())) worst = at;
        }
        if (worst == connections_.end()) return;
        const std::uint64_t left = worst->second.left();
        left_ -= left;
        shares_[worst->second.from.address].left -= left;
        refuse(worst, PeerProblem::refused_unread,
               "is sending an oversized message, and the memory for incomplete messages is exhausted");
    }
}

void BackgroundInbound::await() {
    timer_.after(between_looks, [this] {
        read_reports();
        look();
        await();
    });
}

}  // namespace ashlar::host
