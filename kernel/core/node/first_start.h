// What a start does before there is a Node: compares the ledger with the configuration, creates the identity at the
// first start (and, if one node is the cluster, the first ring and the `default` table), and durably begins an
// incarnation.
//
// Blocking. The host calls prepare() after Ledger::open and before it makes the engine, so that no engine touches the
// files of another one. It calls start_incarnation() after the engine and before the Node, so that a failed start uses
// up no incarnation. Errors name both sides and say what to do.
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
    std::string machine{};  ///< empty: it has one to itself
    std::uint32_t capacity = 1;
    std::uint32_t expect = 1;  ///< cluster.initial_size; several nodes agree on the first ring (kernel/core/consensus)
    bool joins = false;        ///< cluster.join: it makes no ring, and waits to be taken into one
    std::string address;       ///< host:port for clients
    std::string partitioner;
    std::string engine;
    std::string replicator;
    std::vector<std::string> replicators{};  ///< all that are loaded; none: only that one
    std::string default_resolver;
    std::vector<std::string> resolvers;  ///< all that are loaded
    Replication replication;             ///< of the `default` table, when it is made
    Consistency read{Level::quorum, 0};
    Consistency write{Level::quorum, 0};
};

/// Size of a counter lease: at 100,000 writes a second the ledger is written every ten seconds.
inline constexpr std::uint64_t lease_block = 1u << 20;

/// The plugin that places this node's keys. What the configuration says counts until there are other members.
std::string replicator_of(const ledger::State& state, const std::string& configured);

/// Epoch 1 with exactly these members (sorted by node) and the `default` table. With a replicator its racks are planned
/// for, too.
Result<ledger::Agreed> first_agreed(const Identity& wanted, std::span<const Member> members, Random& random,
                                    const Partitioner& partitioner, const Replicator* replicator = nullptr);

/// After success the ledger durably holds this node's identity. A node that has been alone and stored nothing becomes
/// another one if the configuration names another cluster.
Result<void> prepare(ledger::Ledger& ledger, const Identity& wanted, Random& random, const Partitioner& partitioner);

/// Begins an incarnation. After success the ledger durably says that the node runs, and leases counters above all that
/// were ever used: counter_used is the last that may have been, counter_lease the end of the new lease.
///
/// In a cluster the incarnation is a new one, so that messages of earlier ones can be told apart. Fails with
/// unsupported if all are used up. The node names versions as a new actor if it may have lost some of its own: after a
/// crash, or if no other member has said how far it had come (`past`), since its disk may be an older copy.
///
/// An engine that keeps nothing over a restart has lost what other members believe this node to hold. Then all its
/// ranges are marked as missing (ledger::State::gaps), and it is a new actor. The same holds for a disk that is an
/// older copy. An engine is `unproven` if nothing shows that it has every write of the last run (watermark.h), and the
/// node is a new actor then too.
enum class EngineKeeps : std::uint8_t { all, unproven, nothing };
Result<void> start_incarnation(ledger::Ledger& ledger, EngineKeeps keeps = EngineKeeps::all,
                               std::uint64_t block = lease_block, const RememberedIdentity& past = {});

}  // namespace ashlar::node
