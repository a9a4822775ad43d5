// The plugins this node runs, made from the configuration in the order of their dependencies: first the partitioner,
// replicator, failure detector and conflict resolvers, then the joiner that uses the resolvers, and the storage engine
// last, after the node metadata was checked.
//
// Main thread, before the loop. Fails with the plugin's message.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ashlar/conflict_resolver.h"
#include "ashlar/failure_detector.h"
#include "ashlar/partitioner.h"
#include "ashlar/replicator.h"
#include "ashlar/storage_engine.h"
#include "host/plugins/checked_partitioner.h"
#include "host/plugins/earlier_engine.h"
#include "host/plugins/earlier_resolver.h"
#include "host/plugins/plugin_instance.h"
#include "host/plugins/serialised_replicator.h"
#include "host/startup/setup.h"
#include "node/entry_joiner.h"
#include "node/node.h"

namespace ashlar::host {

class PluginSet {
public:
    static Result<std::unique_ptr<PluginSet>> make(const Setup& setup, Log& log, Meter& meter, Random& seeds);
    /// `disk` is for the engine alone and must outlive this object. `agreed` is the stored cluster metadata. A
    /// second call does nothing.
    Result<void> make_engine(Disk& disk, const ledger::Agreed& agreed);

    /// Whether the engine's data survives a restart, as its capabilities say.
    node::EngineKeeps engine_keeps() const;
    /// Valid after make_engine().
    StorageEngine& engine() const { return earlier_ != nullptr ? *earlier_ : *engine_->get(); }
    Partitioner& partitioner() { return *checked_partitioner_; }
    std::uint64_t partitioner_capabilities() const;
    Replicator& replicator() { return *serialised_.at(setup_.config.section("replicator").text("use")); }
    /// The names of all that can be used.
    std::vector<std::string> replicators() const;
    void fill(node::Parts& parts) const;

private:
    PluginSet(const Setup& setup, Log& log, Meter& meter, Random& seeds)
        : setup_(setup), log_(log), meter_(meter), seeds_(seeds) {}
    Result<void> make_policies();
    template <class Contract>
    Result<PluginInstance<Contract>> make_one(PluginKind kind, const std::string& name, Disk* disk);

    const Setup& setup_;
    Log& log_;
    Meter& meter_;
    Random& seeds_;
    std::optional<PluginInstance<Partitioner>> partitioner_;
    std::unique_ptr<CheckedPartitioner> checked_partitioner_;  ///< What the node calls.
    /// All that there are: a plan may change from one to another.
    std::map<std::string, PluginInstance<Replicator>> replicators_;
    std::map<std::string, std::unique_ptr<SerialisedReplicator>> serialised_;  ///< what the node calls, by name
    std::optional<PluginInstance<FailureDetector>> detector_;
    std::map<std::string, PluginInstance<ConflictResolver>> resolvers_;
    std::map<std::string, std::unique_ptr<EarlierResolver>> earlier_resolvers_;  ///< Only for those that need one.
    std::unique_ptr<node::EntryJoiner> joiner_;
    std::optional<PluginInstance<StorageEngine>> engine_;
    std::unique_ptr<EarlierEngine> earlier_;  ///< before an engine that was built for an earlier release
};

}  // namespace ashlar::host
