// A network switch to which every node has a full-duplex link of 1 Gbit/s.
//
// A frame occupies the link of its sender and then that of its receiver, each in the order of arrival, so a node that
// sends the same large message to everyone delays its own gossip. Nothing is lost, except to and from nodes that are
// dead.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "agenda.h"
#include "port/event.h"

namespace ashlar::sim::large {

class Switch {
public:
    class Endpoint {
    public:
        virtual bool is_running() const = 0;
        virtual void receive(port::Channel channel, Bytes frame) = 0;

    protected:
        ~Endpoint() = default;
    };

    explicit Switch(Agenda& agenda) : agenda_(agenda) {}

    /// Returns the number of the endpoint's port. The endpoint must outlive the switch's use.
    std::uint32_t attach(Endpoint& endpoint);
    static std::string address(std::uint32_t port, port::Channel channel);
    /// Sends a frame, which leaves no earlier than `ready`. Returns false if no running node has this address.
    bool send(std::uint32_t from, const std::string& to, port::Channel channel, Bytes frame, Instant ready);

private:
    struct Port {
        Endpoint* endpoint = nullptr;
        Instant sends_until{0};
        Instant receives_until{0};
    };
    void arrive(std::uint32_t to, port::Channel channel, Bytes frame);

    Agenda& agenda_;
    std::vector<Port> ports_;
    std::unordered_map<std::string, std::uint32_t> by_address_;
};

}  // namespace ashlar::sim::large
