#include "large/switch.h"

#include <algorithm>
#include <utility>

#include "kit/text.h"

namespace ashlar::sim::large {
namespace {

constexpr Duration latency = microseconds(250);

/// Returns the time on a 1 Gbit/s link (125 bytes/us), with 90 bytes of headers for every 1,448 bytes of payload.
Duration transmission_time(std::size_t bytes) {
    const std::size_t packets = bytes / 1448 + 1;
    return microseconds(static_cast<std::int64_t>((bytes + packets * 90) / 125 + 1));
}

}  // namespace

std::uint32_t Switch::attach(Endpoint& endpoint) {
    const auto port = static_cast<std::uint32_t>(ports_.size());
    ports_.push_back({&endpoint});
    for (const port::Channel channel : {port::Channel::link, port::Channel::background})
        by_address_[address(port, channel)] = port;
    return port;
}

std::string Switch::address(std::uint32_t port, port::Channel channel) {
    return kit::text("10.20.", port / 250, ".", port % 250 + 1, channel == port::Channel::link ? ":7313" : ":7314");
}

bool Switch::send(std::uint32_t from, const std::string& to, port::Channel channel, Bytes frame, Instant ready) {
    const auto found = by_address_.find(to);
    if (found == by_address_.end() || !ports_[found->second].endpoint->is_running()) return false;
    Instant& sent = ports_[from].sends_until;
    sent = std::max(sent, ready) + transmission_time(frame.size());
    agenda_.at(sent + latency, [this, from, receiver = found->second, channel, frame = std::move(frame)]() mutable {
        if (ports_[from].endpoint->is_running()) arrive(receiver, channel, std::move(frame));
    });
    return true;
}

/// Delivers a frame that has reached the switch, at once or after the backlog on the receiver's link.
void Switch::arrive(std::uint32_t to, port::Channel channel, Bytes frame) {
    Port& port = ports_[to];
    port.receives_until = std::max(agenda_.now(), port.receives_until + transmission_time(frame.size()));
    if (port.receives_until == agenda_.now()) return port.endpoint->receive(channel, std::move(frame));
    agenda_.at(port.receives_until, [endpoint = port.endpoint, channel, frame = std::move(frame)]() mutable {
        endpoint->receive(channel, std::move(frame));
    });
}

}  // namespace ashlar::sim::large
