// The network between simulated machines: carries frames by address and goes wrong as asked.
//
// Two roads. A link keeps order per ordered pair and loses nothing silently: what vanishes (a cut, a machine that is
// down) is followed by link_lost() at whoever said it, at once when the other side refuses, after a silence of up to
// three seconds when nobody answers. The background delays, loses, doubles, damages and overtakes. Which of it, and how
// often, is the storm's; who is cut from whom is told by whoever plays fate. Deterministic from its seed. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "agenda.h"
#include "gossip_audit.h"
#include "port/event.h"
#include "port/turn.h"
#include "storm.h"
#include "trace.h"

namespace ashlar::sim {

class Network {
public:
    /// A machine, as the network sees it.
    class Socket {
    public:
        virtual NodeId node_id() const = 0;
        virtual std::uint8_t protocol() const = 0;
        virtual bool listening() const = 0;
        /// Counts starts and ends: what was on its way to an earlier life does not reach a later one.
        virtual std::uint64_t life() const = 0;
        /// Until then it takes nothing in, though it is there.
        virtual Instant paused_until() const = 0;
        virtual void arrived(port::Channel channel, const Bytes& frame) = 0;
        virtual void link_lost(NodeId peer) = 0;

    protected:
        ~Socket() = default;
    };

    Network(Agenda& agenda, Trace& trace, const Storm& storm, std::uint64_t seed)
        : agenda_(agenda), trace_(trace), storm_(storm), random_(seed) {}

    /// Its place, from 0.
    std::size_t attach(Socket& socket);
    static std::string link_address(std::size_t place);
    static std::string background_address(std::size_t place);

    /// For the trace.
    std::string name_of(NodeId node) const;
    /// Where a node that has a link to `place` is, for whoever does not know its address yet; empty if it has none.
    std::string caller(std::size_t place, NodeId node);
    /// The newest that both ends of a link speak.
    std::uint8_t common_protocol(std::size_t from, View to) const;
    /// Whether a link would take more. Of the background nothing is ever told.
    bool has_room(std::size_t from, View to);
    void send(std::size_t from, View to, port::Channel channel, Bytes frame);

    /// One direction. What is under way vanishes.
    void cut(std::size_t from, std::size_t to, bool cut);
    void slow(std::size_t from, std::size_t to, Duration by);
    /// Nothing reaches it by the background transport, though its links work.
    void deafen(std::size_t place, bool deaf);
    /// No hint arrives, as if the background transport lost each one.
    void lose_hints(bool lose) { loses_hints_ = lose; }
    bool loses_hints() const { return loses_hints_; }
    /// The machine went down: whoever has a link to it will learn so.
    void went_down(std::size_t place);
    /// From now on only delays.
    void heal();
    GossipAudit& gossip_audit() { return gossip_audit_; }
    std::uint64_t carried() const { return carried_; }
    /// Since when this direction has been neither cut nor slow, or port::never if it is now.
    Instant open_since(std::size_t from, std::size_t to) const;
    /// When the link last refused or lost a message. That is now if it is still broken.
    Instant link_failed_at(std::size_t from, std::size_t to) const;

private:
    /// One direction between two machines.
    struct Way {
        bool cut = false;
        bool deaf = false;  ///< only the background is cut
        Duration slow_by{0};
        Instant impaired_at{0};  ///< when one of the above last changed
        Instant failed_at{-1};   ///< when the link last refused or lost a message
        // Of the link.
        bool broken = false;  ///< what is said now vanishes, until whoever says it has heard so
        std::uint64_t connection = 0;
        std::uint64_t vanished = 0;  ///< what was said on earlier connections than this does not arrive
        Instant last_arrival{0};
        std::uint64_t under_way = 0;  ///< bytes
        bool used = false;            ///< since it was last made
    };
    Way& way(std::size_t from, std::size_t to) { return ways_[from * sockets_.size() + to]; }
    void send_link(std::size_t from, std::size_t to, Bytes frame);
    void send_background(std::size_t from, std::size_t to, Bytes frame);
    void carry(std::size_t to, port::Channel channel, std::uint64_t life, const Bytes& frame);
    /// `from` will be told, after a while, that its link to `to` is lost.
    void lose(std::size_t from, std::size_t to, Duration silence);
    /// What is under way vanishes.
    static void drop(Way& way);
    Duration silence();
    Duration delay(Duration most);
    void damage(Bytes& frame);

    Agenda& agenda_;
    Trace& trace_;
    const Storm& storm_;
    SeededRandom random_;
    std::vector<Socket*> sockets_;
    std::vector<Way> ways_;
    GossipAudit gossip_audit_;
    bool healed_ = false;
    bool loses_hints_ = false;
    std::uint64_t carried_ = 0;
};

}  // namespace ashlar::sim
