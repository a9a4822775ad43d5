// A network switch to which every node has a full-duplex link of 1 Gbit/s.
//
// Frames queue first on the sender's link and then on the receiver's, so a node that sends a large message to every
// peer delays its own gossip. No frame is lost, unless its sender or its receiver has been killed before the frame is
// delivered.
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

    /// Connects an endpoint, and returns its port number. The endpoint must stay alive while the switch is in use.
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
