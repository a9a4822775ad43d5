// Compares the hashes that a node sends to other replicas with a plain scan of its engine.
//
// A wrong hash usually causes a comparison by token, which corrects the tree, so the checks of convergence would hardly
// ever notice it. A response is checked only if nothing was written since its request arrived. An engine also changes
// entries without a write, and a tree need not follow that. So a table is not checked as of a time before the engine
// last expired one of its values, and not at all after the engine has purged an entry or settled one with a request ID.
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

/// An audit outlives the restarts of its node, as saved trees do.
class TreeAudit {
public:
    /// Returns a joiner for the engine, which tells the audit of the expiries and purges that the engine carries out.
    std::unique_ptr<Joiner> watching(const Joiner& joiner);

    /// Picks some of the arriving requests for a check. `changes` counts the writes and retirements of the engine.
    void heard(Instant now, NodeId from, const wire::HashRequest& request, std::uint64_t changes);
    /// Returns what is wrong with a response, or nothing.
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

    std::map<TableId, WallTime> exact_from_;               ///< Hashes as of an earlier time may differ from a scan.
    std::set<std::pair<NodeId, std::uint64_t>> requests_;  ///< The requests that have arrived, by sender and ref.
    std::optional<Picked> picked_;
    Instant pick_at_{0};
};

}  // namespace ashlar::sim
