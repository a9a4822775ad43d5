// A cache of the topologies and preference lists that are in use, so that each is computed only once.
//
// Entries are identified by their contents, and the cache keeps none of them alive. Several nodes that run in one
// thread may share a cache, provided that their replicators of the same name place keys alike. Event loop only.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "ring/preference_lists.h"
#include "ring/topology.h"

namespace ashlar::ring {

class RingCache {
public:
    /// Returns the topology of a ring that is not being rebalanced. It has `epoch` instead of the ring's own epoch.
    std::shared_ptr<const Topology> topology(const Ring& ring, Epoch epoch, const std::string& replicator);
    /// Returns the topology during a rebalancing. `members` is called only if the topology is not cached.
    std::shared_ptr<const Topology> topology(const Ring& wanted, const port::RingMove& move,
                                             const std::string& replicator,
                                             const std::function<std::vector<Member>()>& members);

    /// Returns a ring's preference lists, and computes them now if necessary. `name` is the replicator's name.
    std::shared_ptr<const PreferenceLists> lists(const std::string& name, const Replicator& replicator,
                                                 const std::shared_ptr<const Ring>& ring,
                                                 const Replication& replication);

    struct Reserved {
        std::shared_ptr<PreferenceLists> lists;
        bool is_ready = false;
    };
    /// Returns the lists without computing them. If they are not ready, the caller must compute them on WorkQueue::plan
    /// and then call mark_ready().
    Reserved reserve(const std::string& name, const std::shared_ptr<const Ring>& ring, const Replication& replication);
    void mark_ready(const PreferenceLists& lists);

private:
    struct Entry {
        std::string replicator;
        std::weak_ptr<PreferenceLists> lists;
        bool is_ready = false;
    };
    Reserved find(const std::string& name, const Ring& ring, const Replication& replication);
    std::shared_ptr<const Topology> find(const std::function<bool(const Topology&)>& matches);

    std::vector<Entry> lists_;
    std::vector<std::weak_ptr<const Topology>> topologies_;
};

}  // namespace ashlar::ring
