// What an operator requests of anti-entropy, the report, and how far replicas are proven equal. Plain values.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "ashlar/types.h"

namespace ashlar::repair {

/// Compares the replicas of these tokens now and repairs differences, unless it is a dry run. A node compares only what
/// it owns, with the other owners. So a repair of the whole cluster goes to every node, with `as_first`.
struct RepairRequest {
    TableId table;           ///< {0}: all tables
    TokenRange tokens;       ///< default: the whole circle
    std::string datacentre;  ///< set: only the owners in this data centre, and only if this node is in it
    bool as_first = false;   ///< only partitions whose rounds this node starts (as the first owner that is up)
    bool dry_run = false;    ///< compares hashes only: reads no entries from peers and writes nothing
};

struct RepairReport {
    std::uint64_t partitions = 0;  ///< partitions of tables that the request covers on this node
    std::uint64_t partitions_done = 0;
    std::uint64_t partitions_equal = 0;   ///< of those done: nothing differed
    std::uint64_t partitions_failed = 0;  ///< of those done: a node did not answer, or an entry could not be sent
    std::uint64_t ranges_compared = 0;    ///< hashes compared
    std::uint64_t keys_differing = 0;     ///< lower bound: counted once for each other owner
    std::uint64_t entries_given = 0;
    std::uint64_t bytes_given = 0;
    std::uint64_t entries_fetched = 0;
    std::uint64_t bytes_fetched = 0;
    std::uint64_t entries_too_large = 0;        ///< too large for a frame
    std::map<NodeId, std::uint64_t> differing;  ///< keys_differing for each other owner
    std::set<NodeId> silent;                    ///< owners that did not answer, or refused
    std::string problem;                        ///< the last error; empty: none
    bool done() const { return partitions_done == partitions; }
    RepairReport& operator+=(const RepairReport& other);  ///< adds the counts of another node
};

/// How far the replicas of what this node owns are proven equal; for status, metrics and gossip.
struct Convergence {
    struct Table {
        TableId table;
        std::uint64_t partitions = 0;          ///< owned by this node
        std::uint64_t never_proven = 0;        ///< of them: not since this node started
        Duration oldest{0};                    ///< time since the oldest proof, or since this node started
        std::uint64_t waiting_tombstones = 0;  ///< keys with nothing but tombstones, as of the last rounds
    };
    std::vector<Table> tables;  ///< sorted by table
    Duration oldest{0};         ///< of all tables
    std::uint64_t waiting_tombstones = 0;
    std::vector<NodeId> waiting_for;  ///< nodes whose absence, hints or leftover entries delay the purge; sorted
    std::string problem;              ///< why the last failed round failed; empty: none has
    // Since this node started:
    std::uint64_t rounds = 0;
    std::uint64_t rounds_equal = 0;  ///< nothing differed
    std::uint64_t rounds_failed = 0;
    std::uint64_t entries_given = 0, bytes_given = 0;
    std::uint64_t entries_fetched = 0, bytes_fetched = 0;
};

}  // namespace ashlar::repair
