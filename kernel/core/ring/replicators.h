// The replicator plugins that this node has loaded. The node uses its configured replicator until an operator changes
// the cluster's. From then on the cluster metadata names the replicator. Any thread may use this, except cache().
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "ashlar/replicator.h"
#include "kit/invariant.h"
#include "ring/ring_cache.h"

namespace ashlar::ring {

struct LoadedReplicator {
    const Replicator* replicator = nullptr;
    std::string version;
    std::string settings;  ///< The plugin's settings as text, which must be equal on all nodes.
};

class Replicators {
public:
    using Loaded = std::map<std::string, LoadedReplicator>;  ///< By plugin name.

    /// Wraps a single replicator whose name is unknown.
    Replicators(const Replicator& only) : usual_(&only) {}  // NOLINT(google-explicit-constructor)
    /// `usual` names the default replicator, which must be in `loaded`.
    Replicators(const std::string& usual, Loaded loaded)
        : usual_(loaded.at(usual).replicator), usual_name_(usual), loaded_(std::move(loaded)) {}

    /// Finds a replicator by its name in the cluster metadata. Returns nullptr if it is not loaded.
    const Replicator* find(const std::string& name) const {
        if (name.empty()) return usual_;
        const auto found = loaded_.find(name);
        return found == loaded_.end() ? nullptr : found->second.replicator;
    }
    /// Returns the named replicator, which must be loaded. A node never adopts metadata that names a missing one.
    const Replicator& of(const std::string& name) const {
        return kit::existing(find(name), "the ring's replicator is loaded");
    }
    /// Resolves a name from the cluster metadata, where an empty name means the default replicator.
    const std::string& name_of(const std::string& agreed) const { return agreed.empty() ? usual_name_ : agreed; }
    const Loaded& loaded() const { return loaded_; }
    /// Returns the cache of topologies and preference lists, which copies of this object share. Event loop only.
    RingCache& cache() const { return *cache_; }
    void share_cache(std::shared_ptr<RingCache> cache) { cache_ = std::move(cache); }
    /// Returns the preference lists of a ring from the cache, or computes them at once. Event loop only.
    std::shared_ptr<const PreferenceLists> lists(const std::string& name, const std::shared_ptr<const Ring>& ring,
                                                 const Replication& replication) const {
        return cache_->lists(name_of(name), of(name), ring, replication);
    }
    /// Describes each loaded replicator as "NAME VERSION SETTINGS", so that nodes can compare them.
    std::vector<std::string> described() const;

private:
    const Replicator* usual_;
    std::string usual_name_;
    Loaded loaded_;
    std::shared_ptr<RingCache> cache_ = std::make_shared<RingCache>();
};

/// Whether two results of described() place keys alike, which requires the same name, major version and settings.
bool agree(std::string_view ours, std::string_view theirs);

}  // namespace ashlar::ring
