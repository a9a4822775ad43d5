// The start-up steps before the Node is created. They compare the node metadata with the configuration, create the
// identity at the first start, and durably begin an incarnation. A single-node cluster also gets its first ring and
// `default` table.
//
// These functions block. The host calls prepare() after Ledger::open and before it opens the engine, so that no engine
// touches another engine's files. It calls start_incarnation() after opening the engine and before creating the Node,
// so that a failed start uses up no incarnation.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "ashlar/host.h"
#include "ashlar/partitioner.h"
#include "ashlar/replicator.h"
#include "ledger/ledger.h"
#include "node/remembered_identity.h"

namespace ashlar::node {

/// What the configuration says about this node.
struct Identity {
    std::string cluster = "ashlar";
    std::string name;
    std::string datacentre = "dc1";
    std::string rack = "rack1";
    std::string machine{};  ///< Empty if the node has a machine of its own.
    std::uint32_t capacity = 1;
    std::uint32_t expect = 1;  ///< cluster.initial_size. Several nodes agree on the first ring by consensus.
    bool joins = false;        ///< cluster.join. The node creates no ring, and waits to be added to one.
    std::string address;       ///< The host:port for clients.
    std::string partitioner;
    std::string engine;
    std::string replicator;
    std::vector<std::string> replicators{};  ///< All loaded replicators. If empty, only `replicator` is loaded.
    std::string default_resolver;
    std::vector<std::string> resolvers;  ///< All loaded conflict resolvers.
    Replication replication;             ///< Used when the `default` table is created.
    Consistency read{Level::quorum, 0};
    Consistency write{Level::quorum, 0};
};

/// How many version counters a node reserves (leases) at once: ten seconds' worth at 100,000 writes per second.
inline constexpr std::uint64_t lease_block = 1u << 20;

/// Returns the name of the replicator in use. The configured one applies only until the cluster has other members.
std::string replicator_of(const ledger::State& state, const std::string& configured);

/// Returns the metadata of epoch 1, with the `default` table and exactly these members, which must be sorted by node.
/// If a replicator is given, the ring is planned with regard to racks.
Result<ledger::Agreed> first_agreed(const Identity& wanted, std::span<const Member> members, Random& random,
                                    const Partitioner& partitioner, const Replicator* replicator = nullptr);

/// Checks the configuration against the node metadata, or creates and stores the identity at the first start. The
/// host has already given a new identity to a node that has never held data and is now configured differently.
Result<void> prepare(ledger::Ledger& ledger, const Identity& wanted, Random& random, const Partitioner& partitioner);

/// start_incarnation() durably records that the node is running, and reserves (leases) version counters above all that
/// were ever used: counter_used becomes the last counter that may have been used, and counter_lease the last reserved.
///
/// A cluster member always gets a new incarnation, so that messages from earlier runs can be told apart. The call fails
/// with unsupported if the incarnations are used up. The node gets a new ID in vector clocks (a new actor) if it may
/// have lost versions that it created: after a crash, or if no member has confirmed that its disk is current (`past`).
///
/// If the engine keeps `nothing` across restarts, or the disk is an outdated copy, the node has lost data that the
/// other members expect it to hold. All its ranges are then marked as missing (ledger::State::gaps), and it gets a new
/// actor. It also gets a new actor if the engine is `unproven`, which means that no watermark shows the engine to have
/// every write of the last run (watermark.h).
enum class EngineKeeps : std::uint8_t { all, unproven, nothing };
Result<void> start_incarnation(ledger::Ledger& ledger, EngineKeeps keeps = EngineKeeps::all,
                               std::uint64_t block = lease_block, const RememberedIdentity& past = {});

}  // namespace ashlar::node
