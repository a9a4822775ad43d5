// What a simulated machine is created with: its plugins, its place in the cluster, and the callbacks for its events.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "faulty_disk.h"
#include "network.h"
#include "node/first_start.h"
#include "swarm.h"
#include "wire/frame.h"

namespace ashlar::sim {

/// What the machine is made of; the names are plugin names.
struct Recipe {
    std::string engine = "memory";
    std::string resolver = "dotted_version_vector";
    std::string partitioner = "equal_partitions";
    std::string replicator = "simple";
    std::string detector = "heartbeat";
    Sabotage sabotage = Sabotage::none;
    bool has_feed_files = false;  ///< Change logs are kept on the disk. The extra disk calls change a seed's trace.
};

/// Where a machine stands in a cluster. Without a network it is alone.
struct Seat {
    Network* network = nullptr;
    std::string name = "a";
    Duration skew{0};                ///< of its wall clock
    std::vector<std::string> seeds;  ///< background addresses
    std::string datacentre = node::Identity{}.datacentre;
    std::string rack = node::Identity{}.rack;
    std::string machine;  ///< node.machine: to the simulator each node is a Machine, also where several share one
    std::uint32_t machine_nodes = 0;
    std::vector<std::string> founders_machines;
    Replication replication;
    std::uint32_t expect = 1;                  ///< nodes of the first ring
    NodeId node;                               ///< its name for life; drawn by itself where a vote makes the first ring
    std::vector<Member> founders;              ///< given: epoch 1 is of these, without a vote
    std::vector<std::size_t> founders_places;  ///< none: the first places, in the same order
    std::uint64_t founding_seed = 0;           ///< the same at all of them
    Duration replace_dead_node_after{0};
    std::uint8_t protocol = wire::protocol_max;  ///< the newest it speaks
    /// It encodes and paces the cluster metadata as only the nodes of a large cluster otherwise do.
    bool acts_large = false;
    /// It gossips and surveys the members for purges as only the nodes of a large cluster otherwise do.
    bool gossips_large = false;
    bool joins = false;  ///< it founds no ring, and is taken into one later
};

/// How the machine tells the world.
struct Reports {
    std::function<void(Loss)> crashed;
    std::function<void()> sync_failed;
    std::function<void(const std::string&)> complain;
    std::function<void()> agreed = [] {};  ///< another epoch is served
    std::function<void()> wiped = [] {};
    /// It asks the owners of a serial table's key, to write or not; the message has not left yet.
    std::function<void(bool)> leads = [](bool) {};
    /// Whether a message that has arrived is kept from the node. None: it hears all.
    std::function<bool(const wire::Sender&, const wire::Message&)> intercepts = nullptr;
    std::function<std::uint32_t()> busy = nullptr;  ///< x 1000; none: it is the busier the more happens to it
    std::function<void()> discarded_block = [] {};
    std::function<void()> loaded = [] {};  ///< A bulk load has been committed.
};

}  // namespace ashlar::sim
