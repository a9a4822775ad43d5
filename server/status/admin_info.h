// The information about this node that the admin API, the console and monitoring can read without sending the node an
// event.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "ashlar/failure_detector.h"
#include "ashlar/storage_engine.h"
#include "host/config/config.h"
#include "host/metrics/metrics.h"
#include "host/plugins/plugin_registry.h"
#include "ledger/ledger.h"
#include "port/admin_calls.h"
#include "server/inspect/admin_job.h"
#include "server/inspect/shares.h"
#include "server/mirrors/table_lag.h"
#include "server/planning/capacity.h"
#include "tables/table_usage.h"
#include "wire/message.h"

namespace ashlar::server {

/// The status of a node, possibly this one, as this node sees it.
struct NodeStatus {
    wire::RosterEntry entry;
    PeerState state = PeerState::alive;
    std::string refusal;  ///< If the node runs but is refused, how its plugins or protocols differ from ours.
    std::string lacks;    ///< A conflict resolver that some table uses and the node lacks.
    std::vector<Channel> against;
    std::vector<std::string> accusers;
    std::int64_t heard_ms_ago = 0;   ///< -1 if there has been no contact since this node started.
    std::int64_t state_for_ms = -1;  ///< How long the node has been in `state`, or -1 if not known.
    std::uint64_t owed = 0;
    std::uint64_t owed_bytes = 0;
    std::uint64_t partitions_missed = 0;  ///< Partitions for which hints were dropped for lack of space.
    bool member = false;
    Duration clock_lead{0};          ///< How far the node's clock is ahead of ours.
    std::uint32_t ring_machine = 0;  ///< The number of the node's machine in the ring, if it is a member.
    bool is_force_removed = false;   ///< The node remains a member only until its data is rebuilt elsewhere.
};

/// The overall health of the cluster (see server/status/cluster_health.h).
enum class Health : std::uint8_t { good = 1, warning, refusing };
struct Verdict {
    Health health = Health::good;
    std::string sentence;
    std::vector<std::string> warnings;
    std::vector<std::string> about;  ///< The node that each warning concerns, or "" for this node.

    void warn(std::string text, std::string node = {}) {
        warnings.push_back(std::move(text));
        about.push_back(std::move(node));
    }
};

struct ConvergenceFacts {
    std::string table;
    repair::Convergence::Table figures;
};

/// How clients, operators, monitoring and other nodes connect to this node.
struct SecurityStatus {
    std::string mode = "off";      ///< The value of security.mode.
    WallTime certificate_ends{0};  ///< When this node's certificate expires, or 0 without TLS.
    std::size_t plain_connections = 0;
    std::size_t tls_connections = 0;
    std::vector<std::string> plain_nodes{};  ///< Nodes that are up but not connected with TLS.
};

/// A certificate with which a client is or was connected.
struct ClientCertificate {
    std::string name;
    std::string serial;
    std::string issuer;
    WallTime ends{0};
    Duration seen_ago{0};  ///< 0 while a client is connected with it.
};

struct StatusFacts {
    std::string cluster;
    std::uint64_t origin = 0;  ///< Identifies this instance of the cluster, or is 0 if there is no ring yet.
    std::string name;
    NodeId node;
    std::uint32_t incarnation = 0;
    std::int64_t uptime_s = 0;
    std::string state;
    Epoch epoch;  ///< The epoch of the cluster metadata.
    const Ring* ring = nullptr;
    std::vector<std::string> addresses;
    EngineStats engine;
    EngineHealth engine_health;
    std::vector<host::Figure> counters;
    std::vector<NodeStatus> nodes;
    std::string problem;
    Duration convergence_target{0};
    std::vector<ConvergenceFacts> convergence;     ///< Sorted by table name.
    std::vector<std::string> tombstones_wait_for;  ///< The nodes that tombstone purging waits for.
    Verdict verdict;
    SecurityStatus security;
    std::vector<CapacityAdvice> capacity;                     ///< One for each data centre.
    std::optional<std::vector<ClientCertificate>> clients{};  ///< Set only on request.
    bool is_removed = false;                                  ///< This node has left the cluster or was replaced.
    bool has_handed_over = false;                             ///< See StatusResponse.handed_over.
    std::string replicator{};                                 ///< The name of the replicator in use.
    std::vector<TableLag> mirrors{};
    // The fields below are used only for monitoring.
    std::vector<std::string> refused_tables;  ///< Tables with keys that are unavailable at the default levels.
    std::size_t requests_in_flight = 0;
    bool serves_requests = true;
    std::vector<std::string> degraded_tables{};  ///< See RefusedRequests::degraded_tables.
    /// This node's data centre, if it has replicas of a table with a local default consistency level.
    std::optional<std::string> local_datacentre{};
};

/// Admin jobs, and the names of the nodes in their reports.
struct JobFacts {
    std::vector<AdminJob> errands;
    std::map<NodeId, std::string> names;
    Instant now;
};

/// How a table is distributed over the members of the ring.
struct OwnershipFacts {
    const Ring* ring = nullptr;
    std::string partitioner;
    const port::Table* table = nullptr;
    std::vector<Share> shares;  ///< In the order of the ring's members, like `names` and `addresses`.
    std::vector<std::string> names;
    std::vector<std::string> addresses;
};

/// The console's address, and a ticket that authorises changes there.
struct ConsoleLink {
    std::string address;  ///< In the form host:port.
    std::string ticket;
    bool needs_tls = false;
};

struct PluginStatus {
    const host::RegisteredPlugin* item = nullptr;
    bool used = false;
};

/// Accessors for the node's state. They are called on the event loop, and the references that they return are valid
/// until the node handles its next event.
struct AdminInfo {
    /// Checks a user's permission; see access::Guard::admit.
    std::function<port::Objection(const port::User&, const port::Need&)> admit;
    std::function<const ledger::State&()> state;
    std::function<StatusFacts(bool counters)> status;
    std::function<const std::vector<host::Config::Entry>&()> config;
    std::function<std::vector<PluginStatus>()> plugins;
    std::function<JobFacts()> errands;
    std::function<Result<OwnershipFacts>(const std::string& table)> ownership;
    std::function<std::optional<TableSizes>()> table_sizes;
    std::function<Result<ConsoleLink>(const port::User&)> open_console{};
    std::function<std::vector<ClientCertificate>()> clients{};
    std::function<const tables::TableUsage&()> table_usage{};

    const std::vector<port::Table>& tables() const { return state().agreed.tables; }
};

}  // namespace ashlar::server
