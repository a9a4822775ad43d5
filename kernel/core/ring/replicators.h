// The replicators that this node has loaded. The agreed state names the one that counts for a ring, once a plan has
// changed it. Until then it is the one that the node was set up with. Any thread, except for cache().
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
    std::string settings;  ///< as wire::RosterEntry::settings; nodes must not differ in them
};

class Replicators {
public:
    using Loaded = std::map<std::string, LoadedReplicator>;  ///< by plugin name

    /// The only one, whatever it is called.
    Replicators(const Replicator& only) : usual_(&only) {}  // NOLINT(google-explicit-constructor)
    /// `usual` must be among them.
    Replicators(const std::string& usual, Loaded loaded)
        : usual_(loaded.at(usual).replicator), usual_name_(usual), loaded_(std::move(loaded)) {}

    /// As the agreed state names it. nullptr: it is not loaded.
    const Replicator* find(const std::string& name) const {
        if (name.empty()) return usual_;
        const auto found = loaded_.find(name);
        return found == loaded_.end() ? nullptr : found->second.replicator;
    }
    /// The same of one that is known to be loaded: no state is served that names another one.
    const Replicator& of(const std::string& name) const {
        return kit::existing(find(name), "the ring's replicator is loaded");
    }
    /// The plugin's name where the agreed state has this; empty: nobody has told it.
    const std::string& name_of(const std::string& agreed) const { return agreed.empty() ? usual_name_ : agreed; }
    const Loaded& loaded() const { return loaded_; }
    /// Holds what was computed with these replicators. Copies share it. Loop only.
    RingCache& cache() const { return *cache_; }
    void share_cache(std::shared_ptr<RingCache> cache) { cache_ = std::move(cache); }
    /// Returns the preference lists of a ring from the cache, or computes them at once. Loop only.
    std::shared_ptr<const PreferenceLists> lists(const std::string& name, const std::shared_ptr<const Ring>& ring,
                                                 const Replication& replication) const {
        return cache_->lists(name_of(name), of(name), ring, replication);
    }
    /// All that are loaded, each with what nodes must have in common of it: "NAME VERSION SETTINGS".
    std::vector<std::string> described() const;

private:
    const Replicator* usual_;
    std::string usual_name_;
    Loaded loaded_;
    std::shared_ptr<RingCache> cache_ = std::make_shared<RingCache>();
};

/// Whether nodes that describe a replicator so place keys alike: in the format of its version, and its settings.
bool agree(std::string_view ours, std::string_view theirs);

}  // namespace ashlar::ring
