// What operators can read of this node without a step of it: for the admin API, the console and monitoring.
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
#include "ring/shares.h"
#include "server/inspect/admin_job.h"
#include "tables/table_usage.h"
#include "wire/message.h"

namespace ashlar::host {

/// Another node, or this one, as this node sees it.
struct NodeStatus {
    wire::RosterEntry entry;
    PeerState state = PeerState::alive;
    std::string refusal;  ///< it runs, and is refused for this: how its plugins or protocols differ from this node's
    std::string lacks;    ///< a conflict resolver that a table uses and the node has not
    std::vector<Channel> against;
    std::vector<std::string> accusers;
    std::int64_t heard_ms_ago = 0;   ///< -1: never since this node started
    std::int64_t state_for_ms = -1;  ///< how long this node has found it so; -1: not known
    std::uint64_t owed = 0;
    std::uint64_t owed_bytes = 0;
    std::uint64_t partitions_missed = 0;  ///< partitions with missed writes whose hints found no room
    bool member = false;
    Duration clock_lead{0};          ///< how far its clock is ahead of this node's
    std::uint32_t ring_machine = 0;  ///< Member::machine, if it is a member
    bool is_force_removed = false;   ///< it stays a member only until its replicas have been rebuilt elsewhere
};

/// What an operator wants to know first (server/status/cluster_health.h).
enum class Health : std::uint8_t { good = 1, warning, refusing };
struct Verdict {
    Health health = Health::good;
    std::string sentence;
    std::vector<std::string> warnings;
    std::vector<std::string> about;  ///< the node that each warning is about; empty: this one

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
    std::string mode = "off";      ///< security.mode
    WallTime certificate_ends{0};  ///< of this node; 0: it has none
    std::size_t plain_connections = 0;
    std::size_t tls_connections = 0;
    std::vector<std::string> plain_nodes{};  ///< nodes that are up and not connected with TLS
};

/// By which a client is or was connected.
struct ClientCertificate {
    std::string name;
    std::string serial;
    std::string issuer;
    WallTime ends{0};
    Duration seen_ago{0};  ///< 0: it is connected
};

struct StatusFacts {
    std::string cluster;
    std::uint64_t origin = 0;  ///< ledger::Agreed::origin; 0: there is no ring yet
    std::string name;
    NodeId node;
    std::uint32_t incarnation = 0;
    std::int64_t uptime_s = 0;
    std::string state;
    Epoch epoch;  ///< of the agreed state
    const Ring* ring = nullptr;
    std::vector<std::string> addresses;
    EngineStats engine;
    EngineHealth engine_health;
    std::vector<Figure> counters;
    std::vector<NodeStatus> nodes;
    std::string problem;
    Duration convergence_target{0};
    std::vector<ConvergenceFacts> convergence;     ///< sorted by name
    std::vector<std::string> tombstones_wait_for;  ///< node names
    Verdict verdict;
    SecurityStatus security;
    std::vector<port::CapacityAdvice> capacity;               ///< one for each data centre
    std::optional<std::vector<ClientCertificate>> clients{};  ///< if they were asked for
    // Only for monitoring:
    std::vector<std::string> refused_tables;  ///< they refuse requests at their own levels, for some keys at least
    std::size_t requests_in_flight = 0;
    bool serves_requests = true;
};

/// Admin jobs, and the names of the nodes in their reports.
struct JobFacts {
    std::vector<node::AdminJob> errands;
    std::map<NodeId, std::string> names;
    Instant now;
};

/// How a table is distributed over the members of the ring.
struct OwnershipFacts {
    const Ring* ring = nullptr;
    std::string partitioner;
    const port::Table* table = nullptr;
    std::vector<ring::Share> shares;  ///< in the order of the ring's members, like the next two
    std::vector<std::string> names;
    std::vector<std::string> addresses;
};

/// Where people see the console, and what lets them change the cluster there.
struct ConsoleLink {
    std::string address;  ///< host:port
    std::string ticket;
    bool needs_tls = false;
};

struct PluginStatus {
    const RegisteredPlugin* item = nullptr;
    bool used = false;
};

/// Called on the loop; references are valid until the node's next step.
struct AdminInfo {
    /// access::Guard::admit
    std::function<Result<void>(const port::User&, const port::Need&)> admit;
    std::function<const ledger::State&()> state;
    std::function<StatusFacts(bool counters)> status;
    std::function<const std::vector<Config::Entry>&()> config;
    std::function<std::vector<PluginStatus>()> plugins;
    std::function<JobFacts()> errands;
    std::function<Result<OwnershipFacts>(const std::string& table)> ownership;
    std::function<std::optional<TableSizes>()> table_sizes;
    std::function<Result<ConsoleLink>(const port::User&)> open_console{};
    std::function<std::vector<ClientCertificate>()> clients{};
    std::function<const tables::TableUsage&()> table_usage{};

    const std::vector<port::Table>& tables() const { return state().agreed.tables; }
};

}  // namespace ashlar::host
