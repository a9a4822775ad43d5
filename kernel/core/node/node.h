// The state machine: everything a node decides, as step(now, event, effects).
//
// Deterministic: same parts, same seed, same events, same effects. It has no clock, thread, socket, file or random
// source of its own. It calls plugins as values, and hands out blocking work. One Node is one slice; the host calls it
// from one thread (the loop).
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
#include "feed/log_files.h"
#include "handoff/hints.h"
#include "ledger/ledger.h"
#include "member/members.h"
#include "node/first_start.h"
#include "node/module.h"
#include "node/watermark.h"
#include "port/effects.h"
#include "port/event.h"
#include "port/limits.h"
#include "repair/hash_tree/tree_file.h"
#include "repair/repair_request.h"
#include "request/admin/refused_requests.h"
#include "ring/shares.h"

namespace ashlar::node {

using port::Limits;

/// What the host provides. All of it must outlive the node.
struct Parts {
    Partitioner* partitioner = nullptr;
    std::uint64_t partitioner_capabilities = 0;
    Replicator* replicator = nullptr;       ///< of the configuration
    ring::Replicators::Loaded replicators;  ///< all that are loaded; none: only that one
    /// Lets nodes that run in one thread share their rings and preference lists; nullptr: the node has its own.
    std::shared_ptr<ring::RingCache> ring_cache;
    FailureDetector* detector = nullptr;
    std::map<std::string, ConflictResolver*> resolvers;  ///< by plugin name; all that tables may use
    std::map<std::string, std::uint64_t> resolver_capabilities;
    StorageEngine* engine = nullptr;
    Disk* engine_disk = nullptr;  ///< for the checkpoints that backups read; nullptr: there are none
    std::string engine_name;
    bool engine_is_persistent = true;
    std::string default_resolver;
    ledger::Ledger* ledger = nullptr;            ///< already opened
    repair::TreeFile* trees = nullptr;           ///< already loaded; nullptr: hash trees are not saved
    const WatermarkFiles* watermarks = nullptr;  ///< already checked; nullptr: the engine is not persistent
    feed::LogFiles* feed_files = nullptr;        ///< already taken; nullptr: change logs are kept only in memory
    Log* log = nullptr;
    Meter* meter = nullptr;
    Random* random = nullptr;
    const Joiner* summing = nullptr;  ///< how hashing settles entries; only tests set it
    Limits limits;
    member::Rules cluster;       ///< how to find the other members
    consensus::Rules consensus;  ///< how the first ring is made
    Identity identity;           ///< what the first ring is made with
    wire::RosterEntry self;      ///< this node's roster entry: at least node, incarnation and data centre
    RememberedIdentity past;     ///< what other members said of this node before the start
};

/// Status for the operator, taken on the loop.
struct Facts {
    Epoch epoch;  ///< of the agreed state; the ring keeps its own while only settings change
    std::size_t requests_in_flight = 0;
    EngineStats engine;
    std::vector<member::MemberStatus> standings;      ///< sorted by node; with this one
    std::map<NodeId, handoff::Hints::Account> hints;  ///< by absent owner
    std::string problem;  ///< what prevents a first ring or keeps this node from taking part; empty: nothing
    repair::Convergence convergence;        ///< how far the replicas of what this node owns are proven equal
    std::string failure;                    ///< the node that was rejected last, and why; empty: none
    std::vector<ledger::Address> unheard;   ///< members of the ring that were not heard since this start
    bool needs_new_disk = false;            ///< a damaged block holds what no other node has
    bool serves_requests = true;            ///< false: another process has the identity of this node
    std::map<NodeId, std::string> refused;  ///< nodes that run with other plugins or protocols, and how they differ
    member::Resolvers resolvers_used;       ///< those of all tables
};

struct Services;

class Node {
public:
    explicit Node(Parts parts);
    ~Node();
    Node(const Node&) = delete;
    Node& operator=(const Node&) = delete;

    void step(const Now& now, const port::Event& event, port::Effects& effects);

    /// Adds a module, which the node then owns. Call this before the first step.
    void attach(std::unique_ptr<Module> module);
    Services services();
    /// Changes Limits::rebalance_bytes_per_second.
    void set_rebalance_rate(std::uint64_t bytes_per_second);

    /// For what the host answers by itself, and for what it knows of certificates.
    access::Guard& guard();

    // For hello, status and describe. Valid until the next step.
    const Ring& ring() const;
    const std::vector<port::Table>& tables() const;  ///< sorted by name
    /// The conflict resolvers of all tables.
    const member::Resolvers& resolvers_used() const;
    /// The address for clients of a node; empty: not known.
    std::string_view clients_at(NodeId node) const;
    Facts facts() const;
    /// What this node's engine holds of each table.
    std::optional<TableSizes> table_sizes() const;
    /// How much of their quotas the tables use.
    const tables::TableUsage& table_usage() const;
    /// Which requests are refused now because too few nodes are up.
    request::RefusedRequests refused() const;
    /// The share of each member in a table. Fails with unavailable before there is a ring, or with not_found.
    Result<std::vector<ring::Share>> shares(View table) const;

private:
    struct Components;
    std::unique_ptr<Components> components_;
};

}  // namespace ashlar::node
