// Nodes with only Members and a detector, in virtual time, on a network that delays and loses messages and can be cut.
// Every message is encoded and decoded.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "heartbeat.h"
#include "member/members.h"
#include "plain_host.h"

namespace ashlar::test {

using DetectorMaker = std::function<std::unique_ptr<FailureDetector>(Random&)>;

struct TestNode {
    TestNode(std::uint64_t seed, const DetectorMaker& make, const member::Rules& rules, const wire::RosterEntry& self)
        : random(seed), detector(make(random)), members(*detector, random, log, meter, rules, self) {}

    PeerState state(std::uint64_t node) const { return members.state(NodeId{node}); }
    bool knows(std::uint64_t node) const { return members.entry(NodeId{node}) != nullptr; }
    std::vector<std::string> lines_with(const std::string& text) const;

    sim::SeededRandom random;
    sim::MemoryLog log;
    sim::MemoryMeter meter;
    std::unique_ptr<FailureDetector> detector;
    member::Members members;
    Instant asleep_until{0};
    bool dead = false;
    std::uint64_t bytes_sent = 0;  ///< as if each message had a frame of its own
    std::uint64_t messages_sent = 0;
    Instant queued_for{0};
};

class GossipCluster {
public:
    explicit GossipCluster(std::uint64_t seed) : chance_(seed), seed_(seed) {}

    // The settings of nodes that are added later.
    std::vector<std::string> seeds{"n1:7"};
    bool is_confirmed = true;
    std::uint32_t large_from = member::Rules{}.large_from;
    DetectorMaker make = [](Random&) { return std::make_unique<heartbeat::Heartbeat>(heartbeat::Patience{}); };
    Duration delay_min = milliseconds(1), delay_max = milliseconds(20);
    std::uint64_t loss_percent = 0;

    static constexpr WallTime begins{seconds(1000).us};
    static wire::RosterEntry entry(std::uint64_t node, std::uint32_t incarnation = 1);
    TestNode& add_node(const wire::RosterEntry& self);
    TestNode& add_node(std::uint64_t node, std::uint32_t incarnation = 1) { return add_node(entry(node, incarnation)); }
    void move_in_up_to(std::uint64_t nodes) {
        for (std::uint64_t node = 1; node <= nodes; ++node) add_node(node);
    }
    TestNode& at(std::uint64_t node) { return *residents_.at(node); }
    std::size_t size() const { return residents_.size(); }

    void kill(std::uint64_t node) { at(node).dead = true; }
    void announce_stop(std::uint64_t node);
    void pause(std::uint64_t node, Duration time) { at(node).asleep_until = now_ + time; }
    void cut(std::uint64_t from, std::uint64_t to) { cuts_.insert({from, to}); }
    void cut_both(std::uint64_t a, std::uint64_t b) {
        cut(a, b);
        cut(b, a);
    }
    void heal() { cuts_.clear(); }
    /// Puts a message on the network in the name of `from`.
    void inject(std::uint64_t from, std::uint32_t incarnation, std::uint64_t to, const wire::Message& message);

    void run(Duration time);
    /// The time until the condition was true; nothing if it was not within `limit`.
    std::optional<Duration> until(const std::function<bool()>& so, Duration limit);
    /// Called after every event.
    std::function<void()> watch;

    /// The time as the node's clocks show it.
    Now now(std::uint64_t node = 0) const {
        auto off = clocks.find(node);
        return Now{now_, WallTime{now_.us} + (off == clocks.end() ? Duration{0} : off->second)};
    }
    std::map<std::uint64_t, Duration> clocks;  ///< how far a node's wall clock is ahead
    /// Every running node finds every running node alive.
    bool all_well();
    std::size_t largest() const { return largest_; }
    bool counts_by_name = true;
    /// Message counts by name, from one node to another.
    std::map<std::string, int> said(std::uint64_t from, std::uint64_t to) const;

private:
    friend class TestEffects;
    struct Mail {
        wire::Sender from;
        std::uint64_t to = 0;
        std::uint8_t protocol = 0;
        Bytes bytes;
    };
    void send(const wire::Sender& from, const std::string& address, const wire::Message& message,
              std::uint8_t protocol = wire::protocol_max);
    void queue(TestNode& resident);
    TestNode* next_to_wake();
    bool step(Instant limit);
    void deliver(const Mail& letter);

    sim::SeededRandom chance_;
    std::uint64_t seed_;
    Instant now_{begins.us};
    std::map<std::uint64_t, std::unique_ptr<TestNode>> residents_;
    std::set<std::pair<Instant, std::uint64_t>> wakers_;  ///< by TestNode::queued_for, which a pause leaves too early
    std::map<std::string, std::uint64_t> addresses_;
    wire::Message decoded_;
    std::set<std::pair<std::uint64_t, std::uint64_t>> cuts_;
    std::map<std::pair<Instant, std::uint64_t>, Mail> letters_;
    std::map<std::pair<std::uint64_t, std::uint64_t>, std::map<std::string, int>> said_;
    std::uint64_t sent_ = 0;
    std::size_t largest_ = 0;
};

}  // namespace ashlar::test
