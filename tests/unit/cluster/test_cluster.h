// A cluster of test nodes that exchange encoded messages in order, unless their connection is cut. Simulated time
// passes in small steps. A test marks a node as down for all the others by calling tell().
#pragma once

#include <algorithm>
#include <deque>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "test_node.h"
#include "wire/codec.h"

namespace ashlar::test {

inline constexpr Consistency one{Level::one, 0};
inline constexpr Consistency all{Level::all, 0};
inline constexpr Consistency any{Level::any, 0};

struct ClusterOptions {
    std::uint32_t nodes = 3;     ///< The number of nodes in each data centre.
    std::uint32_t replicas = 3;  ///< The number of replicas in each data centre.
    std::string resolver = "dotted_version_vector";
    std::uint32_t datacentres = 1;  ///< dc1 has the first nodes, dc2 the next, and so on.
    port::Limits limits = {};
    bool by_claims = false;              ///< Places replicas by token, instead of always on the first nodes.
    std::set<std::uint32_t> older = {};  ///< These nodes speak only the oldest protocol.
    std::string group_by = {};           ///< The key group separator of the table `default`.
    std::string name_prefix = "node ";   ///< Each node's name is this text and its number.
};

class TestCluster {
public:
    /// Starts nodes numbered from 1, which have already agreed on a ring of all of them and on the table `default`.
    explicit TestCluster(const ClusterOptions& cast);
    explicit TestCluster(std::uint32_t nodes, std::uint32_t replicas = 3)
        : TestCluster(ClusterOptions{nodes, replicas}) {}

    TestNode& at(std::uint32_t node) { return *stages_[node - 1]; }
    /// Runs the cluster for this much simulated time.
    void run(Duration time);
    /// Sends a request to a node and runs until it is answered.
    Answer call(std::uint32_t node, port::Request request);
    /// Returns what `ashlar key explain` would report at this node.
    server::Explanation explain(std::uint32_t node, View key, Duration patience = seconds(2));
    Answer put(std::uint32_t node, View key, View value, Consistency consistency = {});
    Answer get(std::uint32_t node, View key, Consistency consistency = {});
    /// Reads with a strict quorum, in which only replicas with complete data count.
    Answer strict_get(std::uint32_t node, View key, Consistency consistency = {});
    /// Cuts or restores the connection between two nodes. Both notice at once.
    void cut(std::uint32_t a, std::uint32_t b, bool is_cut = true);
    /// Cuts the connection without either node noticing.
    void silence(std::uint32_t a, std::uint32_t b) { cuts_.insert({std::min(a, b), std::max(a, b)}); }
    /// Holds back all messages of one type, named as by wire::name_of, until let_go() is called.
    void hold_back(const std::string& name) { held_back_.insert(name); }
    /// Holds back the messages that start anti-entropy comparisons.
    void hold_back_comparisons() {
        hold_back("hash_request");
        hold_back("group_request");
    }
    void let_go();
    /// Sets a function that may modify each message in transit. `from` is the sender's number.
    void change(std::function<void(std::uint32_t from, wire::Message&)> how) { change_ = std::move(how); }
    void isolate(std::uint32_t node, bool is_cut = true);
    /// Makes all failure detectors report this state for a node.
    void tell(std::uint32_t node, PeerState state);
    /// Isolates nodes and marks them as down.
    void lose(std::initializer_list<std::uint32_t> nodes);
    /// Replaces a node by a new one with the same name and an empty disk. Returns its number once it has joined.
    std::uint32_t come_home_empty(std::uint32_t node);
    /// Starts a new node that waits to be added to the ring. Returns its number.
    std::uint32_t add(wire::JoinMode mode = wire::JoinMode::automatic);
    /// Switches a node off permanently.
    void scrap(std::uint32_t node);
    /// Whether the node has a ring and sees no rebalancing in progress.
    bool is_settled(std::uint32_t node);
    /// Reconnects a node, marks it as alive, and gives it time to get its hints.
    void bring_back(std::uint32_t node);
    /// Returns how many messages of one type, named as by wire::name_of, have been delivered so far.
    std::uint64_t said(const std::string& name) const;
    /// The bytes of all anti-entropy messages delivered so far.
    std::uint64_t repair_bytes() const { return repair_bytes_; }

private:
    struct Letter {
        std::uint32_t from = 0;
        std::uint32_t to = 0;
        port::Channel channel = port::Channel::link;
        std::uint8_t protocol = 0;
        Bytes message;
    };
    /// Delivers messages and runs work until nothing more can happen without time passing.
    void settle();
    void carry(std::uint32_t from);
    bool is_cut(std::uint32_t a, std::uint32_t b) const { return cuts_.contains({std::min(a, b), std::max(a, b)}); }

    ClusterOptions cast_;
    std::vector<std::unique_ptr<TestNode>> stages_;
    std::deque<Letter> letters_;
    std::deque<Letter> on_the_way_;  ///< The messages that are being held back.
    std::set<std::string> held_back_;
    std::function<void(std::uint32_t, wire::Message&)> change_;
    std::set<std::pair<std::uint32_t, std::uint32_t>> cuts_;
    std::map<std::string, std::uint64_t> said_;
    std::uint64_t repair_bytes_ = 0;
};

/// Returns a put that overwrites the key "key" with this value.
port::Request overwriting(View value);
/// Returns one node's local value of a key, formatted like Answer::value().
std::string held(TestCluster& cluster, std::uint32_t node, View key);
/// Returns the number of hints that node `by` stores for node `to`.
std::uint64_t owed(TestCluster& cluster, std::uint32_t by, std::uint32_t to);

}  // namespace ashlar::test
