// Several nodes with consensus, in virtual time. Their ledgers are real, on disks that lose what was not synced.
// Messages may arrive late, twice, in any order or never, and the roster spreads by gossip. All random choices come
// from a seed.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "consensus/consensus.h"
#include "faulty_disk.h"
#include "plain_host.h"

namespace ashlar::test {

class ConsensusCluster;

/// The roster of one node: the entries that gossip has brought it so far.
class TestClusterView final : public consensus::ClusterView {
public:
    port::Peer peer(NodeId node) const override;
    std::vector<consensus::PeerView> all() const override;
    wire::RosterEntry& self() override { return entries[own]; }

    NodeId own;
    std::map<NodeId, wire::RosterEntry> entries;
    std::set<NodeId> down;
    std::set<NodeId> unseen;  ///< nodes that it does not accept
    std::set<NodeId> slow;
};

/// One node: its disk survives a crash, the other parts do not.
class TestNode final : public port::Effects {
public:
    TestNode(ConsensusCluster& all, NodeId id, std::uint32_t expect);
    void start();
    /// Loses what was not synced.
    void crash();
    void step(const std::function<void(const port::Turn&)>& what);
    void hear(NodeId from, const wire::Message& message);
    void propose(consensus::Edit edit, Duration time, std::function<void(const Result<void>&)> then,
                 std::vector<NodeId> dead = {});
    const ledger::Agreed& agreed() const { return ledger_->state().agreed; }
    const ledger::State& state() const { return ledger_->state(); }
    std::uint64_t life() const { return life_; }

    NodeId id;
    std::string name;
    std::uint32_t expect = 1;
    bool up = false;
    consensus::Rules rules;
    bool noted = true;  ///< its states are compared with those of the others
    std::unique_ptr<sim::FaultyDisk> disk;
    TestClusterView gazette;
    std::unique_ptr<consensus::Consensus> consensus;
    std::unique_ptr<sim::PlainHost> host;
    std::uint64_t stores = 0;
    Duration ledger_takes{0};  ///< time of a store; 0: short and random
    ledger::Changes& changes() { return *changes_; }

    // Effects.
    void reply(port::Ticket, const port::Reply&) override {}
    void refuse(port::Ticket, const port::Failure&) override {}
    void answer(port::Ticket, const port::AdminAnswer&) override {}
    bool send(const port::Peer& to, port::Channel channel, const wire::Message& message) override;
    void run(port::WorkQueue lane, port::WorkId id, Work& work, Instant until) override;
    void wake_at(Instant) override {}
    void stopped() override {}

private:
    void arm();
    ConsensusCluster& all_;
    std::uint64_t life_ = 0;
    Instant armed_ = port::never;
    std::unique_ptr<ledger::Ledger> ledger_;
    std::unique_ptr<port::Works> works_;
    std::unique_ptr<ledger::Changes> changes_;
};

struct Faults {
    std::uint64_t loss = 0;  ///< of a million messages
    std::uint64_t repeat = 0;
    Duration delay = milliseconds(5);  ///< maximum
    std::uint64_t failure = 0;         ///< of a million syncs: the disk fails one and works again
    std::uint64_t crash = 0;           ///< of a million stores: power is lost at a random call
};

class ConsensusCluster {
public:
    explicit ConsensusCluster(std::uint64_t seed);
    /// Ids rise.
    TestNode& add(std::uint32_t expect = 1);
    /// The members hold epoch 1 from the start.
    void found(const std::vector<TestNode*>& members, std::uint64_t origin = 99);
    /// Lets time pass, with gossip.
    void pass(Duration time);
    bool pass_until(const std::function<bool()>& what, Duration most);
    void after(Duration time, std::function<void()> what);
    /// Ends all faults and starts every node.
    void calm();
    /// Drops all messages between the two, in both directions.
    void cut(NodeId a, NodeId b) { cuts.insert({std::min(a, b), std::max(a, b)}); }
    bool is_cut(NodeId a, NodeId b) const { return cuts.count({std::min(a, b), std::max(a, b)}) != 0; }
    /// Fails the test if two nodes hold different states under one epoch.
    void note(NodeId who, const ledger::Agreed& held);
    /// All members of the newest ring run and hold its state.
    bool united() const;
    const ledger::Agreed& newest() const;

    Now now{Instant{1'000'000}, WallTime{1'700'000'000'000'000}};
    sim::SeededRandom random;
    Faults faults;
    std::vector<std::unique_ptr<TestNode>> seated;
    std::map<std::uint64_t, Bytes> truths;  ///< the agreed states, by epoch
    std::set<std::pair<NodeId, NodeId>> cuts;
    std::uint64_t crashes = 0;
    std::uint64_t said = 0;  ///< messages of all nodes
    /// Sees every message as it is sent, with its size, and returns whether it is delivered.
    std::function<bool(NodeId from, NodeId to, const wire::Message&, std::size_t bytes)> tap;

private:
    void gossip();
    std::multimap<Instant, std::function<void()>> agenda_;
    std::map<NodeId, Instant> silent_since_;
};

/// Edits.
consensus::Edit add_table(std::string name);
/// Adds the node to the ring, or removes it if it is a member; at least one member stays.
consensus::Edit toggle(NodeId node);
Result<ledger::Agreed> ring_over(const std::vector<Member>& members, std::uint64_t origin);

}  // namespace ashlar::test
