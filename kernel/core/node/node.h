// The state machine of a node. All of its decisions are made in step(now, event, effects).
//
// A node is deterministic: the same parts, seed and events always produce the same effects. It has no clock, thread,
// socket, file or random source of its own, and hands blocking work to the host. The host calls it only from the event
// loop's thread.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "access/guard.h"
#include "ashlar/conflict_resolver.h"
#include "ashlar/failure_detector.h"
#include "ashlar/host.h"
#include "ashlar/partitioner.h"
#include "ashlar/replicator.h"
#include "ashlar/storage_engine.h"
#include "consensus/consensus.h"
#include "handoff/hints.h"
#include "ledger/ledger.h"
#include "member/members.h"
#include "node/first_start.h"
#include "node/interfaces.h"
#include "node/watermark.h"
#include "port/effects.h"
#include "port/event.h"
#include "port/limits.h"
#include "repair/hash_tree/tree_file.h"
#include "repair/repair_request.h"

namespace ashlar::node {

using port::Limits;

/// The plugins, files and settings that the host provides. Everything that is pointed to must outlive the node.
struct Parts {
    Partitioner* partitioner = nullptr;
    std::uint64_t partitioner_capabilities = 0;
    Replicator* replicator = nullptr;       ///< The replicator that the configuration names.
    ring::Replicators::Loaded replicators;  ///< All loaded replicators. If empty, only `replicator` is loaded.
    /// Lets nodes in one thread share their rings and preference lists. If nullptr, the node has a cache of its own.
    std::shared_ptr<ring::RingCache> ring_cache;
    FailureDetector* detector = nullptr;
    std::map<std::string, ConflictResolver*> resolvers;  ///< All loaded resolvers, by plugin name.
    std::map<std::string, std::uint64_t> resolver_capabilities;
    StorageEngine* engine = nullptr;
    Disk* engine_disk = nullptr;  ///< Where backups read checkpoints, or nullptr if there are none.
    std::string engine_name;
    bool engine_is_persistent = true;
    std::string default_resolver;
    ledger::Ledger* ledger = nullptr;            ///< Must be open already.
    repair::TreeFile* trees = nullptr;           ///< Must be loaded already. If nullptr, Merkle trees are not saved.
    const WatermarkFiles* watermarks = nullptr;  ///< Must be checked already, or nullptr for a volatile engine.
    Log* log = nullptr;
    Meter* meter = nullptr;
    Random* random = nullptr;
    const Joiner* summing = nullptr;  ///< For tests only: replaces the joiner that normalises entries for hashing.
    Limits limits;
    member::Rules cluster;       ///< The settings for finding the other members.
    consensus::Rules consensus;  ///< The settings for agreeing on the first ring.
    Identity identity;           ///< The settings for the first ring and its `default` table.
    wire::RosterEntry self;      ///< This node's roster entry, with at least its ID, incarnation and data centre.
    RememberedIdentity past;     ///< What the other members remembered of this node before it started.
    WallTime data_written{0};    ///< When the data directory was last written before this start, or 0 if unknown.
};

/// The status of a node for operators. It must be collected on the event loop.
struct Facts {
    Epoch epoch;  ///< The epoch of the cluster metadata, which also counts changes of settings.
    std::size_t requests_in_flight = 0;
    EngineStats engine;
    std::vector<member::MemberStatus> standings;      ///< Sorted by node ID, and including this node.
    std::map<NodeId, handoff::Hints::Account> hints;  ///< The stored hints, by the replica that they are for.
    std::string problem;                              ///< The node's current problems, joined by "; ", or empty.
    repair::Convergence convergence;                  ///< How recently this node's partitions were verified in sync.
    std::string failure;                              ///< Which peer this node last rejected and why, or empty.
    std::vector<ledger::Address> unheard;   ///< The ring members that have not been heard from since this start.
    bool needs_new_disk = false;            ///< A damaged block holds data that no other node has.
    bool serves_requests = true;            ///< False in quarantine, or if a cluster recovery removed this node.
    std::map<NodeId, std::string> refused;  ///< The nodes with incompatible plugins or protocols, and how each differs.
    member::Resolvers resolvers_used;       ///< The conflict resolvers of all tables.
    bool has_handed_over = false;           ///< See ledger::State::has_handed_over.
    bool can_deliver_hints = true;          ///< False for a former member, whose hints the replicas refuse.
    std::uint64_t reserved_bytes = 0;       ///< The memory that requests have reserved (request/memory_pools.h).
};

struct Controls;
struct ProtocolParts;

class Node {
public:
    explicit Node(Parts parts);
    ~Node();
    Node(const Node&) = delete;
    Node& operator=(const Node&) = delete;

    void step(const Now& now, const port::Event& event, port::Effects& effects);

    /// Adds a module, which the node then owns. Call this before the first step.
    void attach(std::unique_ptr<Module> module, Pumped pumped = Pumped::last);
    // The interfaces for modules (interfaces.h and internals.h).
    Environment environment();
    Metadata metadata();
    Peers peers();
    Storage storage();
    request::InternalReads& reads();
    request::ClientCalls& calls();
    Controls controls();
    ProtocolParts protocol_parts();

    /// Changes Limits::rebalance_bytes_per_second.
    void set_rebalance_rate(std::uint64_t bytes_per_second);

    /// Returns the access control, with which the host checks the calls that it answers itself.
    access::Guard& guard();

    // These references are valid until the next step.
    const Ring& ring() const;
    const std::vector<port::Table>& tables() const;  ///< Sorted by name.
    /// Returns the conflict resolvers of all tables.
    const member::Resolvers& resolvers_used() const;
    /// Returns a node's address for clients, or an empty string if it is unknown.
    std::string_view clients_at(NodeId node) const;
    Facts facts() const;
    /// Returns the size of each table in this node's engine.
    std::optional<TableSizes> table_sizes() const;
    /// Returns how much of their quotas the tables use.
    const tables::TableUsage& table_usage() const;

private:
    struct Components;
    std::unique_ptr<Components> components_;
};

}  // namespace ashlar::node
