// Plain values for an operator's repair request, its report, and the convergence status of the replicas.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::repair {

/// Asks a node to compare the replicas of these tokens now, and to repair differences unless it is a dry run. A node
/// compares only its own partitions, so a cluster-wide repair is sent to every node with `as_first`.
struct RepairRequest {
    TableId table;      ///< The table to repair, or ID 0 for all tables.
    TokenRange tokens;  ///< The default is the whole token range.
    /// If set, only the replicas in this data centre are compared, and only if this node is one of them.
    std::string datacentre;
    /// Restricts the repair to the partitions for which this node is the first replica that is up.
    bool as_first = false;
    bool dry_run = false;  ///< Only hashes are compared, and no entries are transferred.
};

struct RepairReport {
    std::uint64_t partitions = 0;  ///< Partitions of tables that the request covers on this node.
    std::uint64_t partitions_done = 0;
    std::uint64_t partitions_equal = 0;  ///< The completed partitions in which nothing differed.
    /// The completed partitions for which a node did not respond or an entry could not be sent.
    std::uint64_t partitions_failed = 0;
    std::uint64_t ranges_compared = 0;  ///< Hashes compared.
    std::uint64_t keys_differing = 0;   ///< At least this many keys differed, summed over the other replicas.
    std::uint64_t entries_given = 0;
    std::uint64_t bytes_given = 0;
    std::uint64_t entries_fetched = 0;
    std::uint64_t bytes_fetched = 0;
    std::uint64_t entries_too_large = 0;        ///< The entries that do not fit into a network frame.
    std::map<NodeId, std::uint64_t> differing;  ///< `keys_differing` for each other replica.
    std::set<NodeId> silent;                    ///< Replicas that did not answer, or refused.
    std::string problem;                        ///< The last error, if any.
    bool done() const { return partitions_done == partitions; }
    RepairReport& operator+=(const RepairReport& other);  ///< Adds the counts of another node.
};

/// How recently the replicas of this node's partitions were verified in sync, for the status, the metrics and gossip.
struct Convergence {
    struct Table {
        TableId table;
        std::uint64_t partitions = 0;    ///< The partitions that this node owns.
        std::uint64_t never_proven = 0;  ///< The partitions that have not been verified since this node started.
        Duration oldest{0};              ///< The time since the least recent verification, or since this node started.
        std::uint64_t waiting_tombstones = 0;  ///< Keys that have only tombstones, as of the last comparisons.
    };
    std::vector<Table> tables;  ///< Sorted by table.
    Duration oldest{0};         ///< The maximum over all tables.
    std::uint64_t waiting_tombstones = 0;
    std::vector<NodeId> waiting_for;  ///< The sorted nodes that delay purging: down, or holding hints or old data.
    std::string problem;              ///< The reason for the last failed comparison, if any.
    // These counters cover the time since this node started.
    std::uint64_t rounds = 0;
    std::uint64_t rounds_equal = 0;  ///< The comparisons in which nothing differed.
    std::uint64_t rounds_failed = 0;
    std::uint64_t entries_given = 0, bytes_given = 0;
    std::uint64_t entries_fetched = 0, bytes_fetched = 0;
};

}  // namespace ashlar::repair
