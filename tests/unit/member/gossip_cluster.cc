#include "gossip_cluster.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "wire/codec.h"
#include "wire/frame.h"

namespace ashlar::test {

/// The effects of one node: its messages go to the simulated network.
class TestEffects final : public port::Effects {
public:
    TestEffects(GossipCluster& cluster, wire::Sender sender) : cluster_(cluster), sender_(sender) {}
    void reply(port::Ticket, const port::Reply&) override { FAIL(); }
    void refuse(port::Ticket, const port::Failure&) override { FAIL(); }
    void answer(port::Ticket, const port::AdminAnswer&) override { FAIL(); }
    bool send(const port::Peer& to, port::Channel channel, const wire::Message& message) override {
        EXPECT_EQ(channel, port::Channel::background);
        EXPECT_FALSE(to.address.empty());
        cluster_.send(sender_, std::string(to.address), message, to.protocol);
        return true;
    }
    void run(port::WorkQueue, port::WorkId, Work&, Instant) override { FAIL(); }
    void wake_at(Instant) override { FAIL(); }
    void stopped() override { FAIL(); }

private:
    GossipCluster& cluster_;
    wire::Sender sender_;
};

namespace {

wire::Sender sender_of(const TestNode& resident) {
    return wire::Sender{resident.members.self().node, resident.members.self().incarnation};
}

}  // namespace

std::vector<std::string> TestNode::lines_with(const std::string& text) const {
    std::vector<std::string> out;
    for (const auto& [level, line] : log.lines())
        if (line.find(text) != std::string::npos) out.push_back(line);
    return out;
}

wire::RosterEntry GossipCluster::entry(std::uint64_t node, std::uint32_t incarnation) {
    wire::RosterEntry self;
    self.node = NodeId{node};
    self.incarnation = incarnation;
    self.name = "n" + std::to_string(node);
    self.datacentre = "east";
    self.rack = "r1";
    self.clients_at = self.name + ":5";
    self.link_at = self.name + ":6";
    self.background_at = self.name + ":7";
    self.wall = begins;
    self.parts = "partitioner equal_partitions 1.0.0; replicator simple 1.0.0";
    return self;
}

TestNode& GossipCluster::add_node(const wire::RosterEntry& self) {
    member::Rules rules;
    rules.cluster = "town";
    rules.seeds = seeds;
    rules.is_confirmed = is_confirmed;
    rules.large_from = large_from;
    addresses_[self.background_at] = self.node.value;
    auto& place = residents_[self.node.value];
    if (place) wakers_.erase({place->queued_for, self.node.value});
    place = std::make_unique<TestNode>(seed_ * 1000 + self.node.value * 10 + self.incarnation, make, rules, self);
    queue(*place);
    return *place;
}

void GossipCluster::inject(std::uint64_t from, std::uint32_t incarnation, std::uint64_t to,
                           const wire::Message& message) {
    send(wire::Sender{NodeId{from}, incarnation}, at(to).members.self().background_at, message);
}

void GossipCluster::send(const wire::Sender& from, const std::string& address, const wire::Message& message,
                         std::uint8_t protocol) {
    Mail letter{from, 0, protocol, {}};
    letter.bytes.reserve(wire::encoded_bytes(message, protocol));
    wire::encode(message, letter.bytes, protocol);
    if (const auto sender = residents_.find(from.node.value); sender != residents_.end()) {
        sender->second->bytes_sent += wire::head_bytes + wire::stamp_bytes + 3 + letter.bytes.size();
        ++sender->second->messages_sent;
    }
    largest_ = std::max(largest_, letter.bytes.size());
    auto found = addresses_.find(address);
    if (found == addresses_.end()) return;
    letter.to = found->second;
    if (counts_by_name) ++said_[{from.node.value, letter.to}][wire::name_of(message)];
    if (chance_.next() % 100 < loss_percent || cuts_.contains({from.node.value, letter.to})) return;
    const auto spread = static_cast<std::uint64_t>((delay_max - delay_min).us) + 1;
    const Instant when = now_ + delay_min + Duration{static_cast<std::int64_t>(chance_.next() % spread)};
    letters_[{when, ++sent_}] = std::move(letter);
}

std::map<std::string, int> GossipCluster::said(std::uint64_t from, std::uint64_t to) const {
    auto found = said_.find({from, to});
    return found == said_.end() ? std::map<std::string, int>{} : found->second;
}

void GossipCluster::deliver(const Mail& letter) {
    auto found = residents_.find(letter.to);
    if (found == residents_.end() || found->second->dead) return;
    TestNode& resident = *found->second;
    if (resident.asleep_until > now_) {  // the message waits in the socket
        letters_[{resident.asleep_until, ++sent_}] = letter;
        return;
    }
    ASSERT_TRUE(wire::decode(letter.bytes, decoded_, letter.protocol));
    TestEffects door(*this, sender_of(resident));
    const Now shown = now(letter.to);
    resident.members.hear(port::Turn{shown, door}, letter.from, decoded_);
    queue(resident);
}

void GossipCluster::announce_stop(std::uint64_t node) {
    TestEffects door(*this, sender_of(at(node)));
    const Now shown = now(node);
    at(node).members.announce_stop(port::Turn{shown, door});
}

void GossipCluster::queue(TestNode& resident) {
    const std::uint64_t node = resident.members.self().node.value;
    wakers_.erase({resident.queued_for, node});
    resident.queued_for = resident.dead ? port::never : std::max(resident.members.due(), resident.asleep_until);
    wakers_.insert({resident.queued_for, node});
}

TestNode* GossipCluster::next_to_wake() {
    while (!wakers_.empty() && wakers_.begin()->first != port::never) {
        TestNode& first = at(wakers_.begin()->second);
        if (!first.dead && first.asleep_until <= first.queued_for) return &first;
        queue(first);
    }
    return nullptr;
}

bool GossipCluster::step(Instant limit) {
    Instant next = letters_.empty() ? port::never : letters_.begin()->first.first;
    TestNode* waker = next_to_wake();
    if (waker != nullptr && waker->queued_for < next)
        next = waker->queued_for;
    else
        waker = nullptr;
    if (next > limit) return false;
    now_ = std::max(now_, next);
    if (waker != nullptr) {
        TestEffects door(*this, sender_of(*waker));
        const Now shown = now(waker->members.self().node.value);
        waker->members.pump(port::Turn{shown, door});
        EXPECT_GT(waker->members.due(), now_);
        queue(*waker);
    } else {
        const Mail letter = std::move(letters_.begin()->second);
        letters_.erase(letters_.begin());
        deliver(letter);
    }
    if (watch) watch();
    return true;
}

void GossipCluster::run(Duration time) {
    const Instant end = now_ + time;
    while (step(end)) {
    }
    now_ = end;
}

std::optional<Duration> GossipCluster::until(const std::function<bool()>& so, Duration limit) {
    const Instant begin = now_;
    while (!so())
        if (!step(begin + limit)) return std::nullopt;
    return now_ - begin;
}

bool GossipCluster::all_well() {
    for (const auto& [node, resident] : residents_) {
        if (resident->dead) continue;
        for (const auto& [other, there] : residents_)
            if (!there->dead && resident->state(other) != PeerState::alive) return false;
    }
    return true;
}

}  // namespace ashlar::test
