// Compares the Merkle tree hashes that a node sends to other replicas with hashes computed from a scan of its engine.
//
// Anti-entropy usually corrects a wrong hash by comparing the keys, so the checks at the end of a run would rarely
// notice it. A hash is not checked if it may differ for a good reason. That is the case after a write since the request
// arrived, after compaction has expired a value later than the time that the hash refers to, and once compaction has
// purged an entry of the table or changed an entry that has a request ID.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "ashlar/storage_engine.h"
#include "wire/frame.h"

namespace ashlar::sim {

/// Keep the same TreeAudit across the restarts of its node, because the node's saved trees survive them too.
class TreeAudit {
public:
    /// Wraps the engine's Joiner, so that the audit learns when compaction expires or purges an entry.
    std::unique_ptr<Joiner> watching(const Joiner& joiner);

    /// Records an arriving hash request, and may pick it for check(). `changes` counts the engine's writes and
    /// deletions.
    void heard(Instant now, NodeId from, const wire::HashRequest& request, std::uint64_t changes);
    /// If the response answers the picked request, compares its hashes with a scan, and describes any difference.
    std::optional<std::string> check(Instant now, NodeId to, const wire::HashResponse& response, std::uint64_t changes,
                                     StorageEngine& engine, const Joiner& joiner);
    /// Called when the node goes down.
    void forget_requests() {
        requests_.clear();
        picked_.reset();
    }

private:
    class WatchedJoiner;
    struct Picked {
        NodeId from;
        wire::HashRequest request;
        std::uint64_t changes = 0;
    };

    std::map<TableId, WallTime> exact_from_;  ///< For each table, the earliest time for which hashes are checked.
    std::set<std::pair<NodeId, std::uint64_t>> requests_;  ///< The requests seen so far, by sender and reference.
    std::optional<Picked> picked_;
    Instant pick_at_{0};
};

}  // namespace ashlar::sim
