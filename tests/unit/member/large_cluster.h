// Measures gossip alone in a large cluster, in virtual time. The regular tests run it with a hundred nodes, and
// gossip_scale.cc with any number.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "gossip_cluster.h"

namespace ashlar::test {

/// A simulated cluster whose gossip entries are as large as those of nodes that have served clients for a month.
class LargeCluster {
public:
    /// `detector` names the failure detector plugin.
    LargeCluster(std::uint64_t nodes, const std::string& detector, std::uint64_t seed);

    /// Runs until every running node finds all running nodes alive, and returns how long that took.
    std::optional<Duration> await_all_alive();

    struct Idle {
        std::uint64_t state_changes = 0;  ///< How often any node changed its view of a peer, as a suspicion does.
        std::uint64_t mean_bytes = 0;     ///< The bytes that an average node sends per second.
        std::uint64_t most_bytes = 0;     ///< The bytes that the busiest node sends per second.
        std::uint64_t mean_messages = 0;
    };
    Idle idle(Duration time);

    /// Kills this many running nodes at random, and returns the time until all others have marked them down.
    std::optional<Duration> kill(std::uint64_t count);
    /// How often a running node has marked another running node down.
    std::int64_t live_marked_down();
    /// Starts the killed nodes again, each in a later incarnation.
    void restart_killed();

    GossipCluster nodes;

private:
    std::optional<Duration> poll(const std::function<bool()>& is_done);

    sim::SeededRandom random_;
    std::vector<std::uint64_t> running_, killed_;
};

}  // namespace ashlar::test
