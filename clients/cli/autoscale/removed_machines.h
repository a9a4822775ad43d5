// Tracks the machines of nodes that `ashlar cluster autoscale` removes, from the start of the removal until the machine
// has been released. It performs no I/O, and the caller supplies the time.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "autoscale/seen.h"

namespace ashlar::cli::autoscale {

class RemovedMachines {
public:
    /// A machine that the operator must release, because its disk may hold the last copy of some writes.
    struct Kept {
        Place where;
        std::int64_t since = 0;
        /// Whether `ashlar status` names the machine. That is unnecessary if the node was force-removed while it was
        /// down, because the plan or the autoscaler's log has then told the operator.
        bool is_reported = false;
    };
    /// The state that is passed on to the next autoscaler (memory.h).
    struct Record {
        /// The nodes whose removal the autoscaler has committed, until that rebalancing ends.
        std::set<std::string> removals;
        /// The machines whose nodes are known to have left, and that have yet to be released, by node name.
        std::map<std::string, Place> unreleased;
        /// The machines that were left to the operator during the last 24 hours, by node name.
        std::map<std::string, Kept> kept;
    };

    /// Records that the node's removal has been committed.
    void decommissioned(const std::string& node) { record_.removals.insert(node); }
    /// Records that the node's forced removal has been committed. The operator decides what happens to its machine.
    void force_removed(const std::string& node, std::int64_t now);
    /// Finds the nodes that have left, including those that an operator has removed if they confirm it. `awaited` names
    /// the machines that any autoscaler has requested, and that have no node yet.
    void look(const Seen& seen, const std::set<std::string>& awaited, std::int64_t now);
    /// Returns the machines to release now: those whose nodes have left, hold no hints and are not in use, and those
    /// whose release must be repeated. Call this after look().
    std::map<std::string, Place> due(const Seen& seen, const std::set<std::string>& awaited, std::int64_t now);
    /// Records the end of the command that releases a machine. Until it has succeeded, the name is not reused, because
    /// the command could delete the new machine, and the next autoscaler would repeat the release.
    void released(const std::string& node, bool well);
    /// Gives up all pending releases, because the members of a restored cluster may lack what these nodes handed over.
    void keep_all();

    /// Whether the rebalancing in progress removes this node at the autoscaler's request.
    bool is_being_removed(const std::string& node) const { return record_.removals.contains(node); }
    /// Returns the names of machines that may still exist, and so must not be given to new machines.
    std::set<std::string> reserved_names() const;
    /// Returns the names that must not be requested, even if another autoscaler has requested them.
    std::set<std::string> kept_names(const Seen& seen) const;
    /// Describes the data centre's machines that cannot be released, in the manner of OrderedMachines::troubles().
    std::vector<std::string> troubles(const Seen& seen, const std::string& datacentre) const;

    Record record() const;
    void recall(Record record);

private:
    struct Release {
        enum class State { running, failed, done };
        Place where;
        std::int64_t since = 0;
        State state = State::running;

        bool has_failed() const { return state == State::failed; }
    };

    Record record_;
    /// Every name that has been in `record_.kept`. The record expires so that it stays small, but for as long as this
    /// autoscaler runs, it neither releases these machines nor reuses their names, unless the operator rebuilds them.
    std::set<std::string> force_removed_;
    std::map<std::string, Release> releases_;  ///< The releases that were recently started, by node name.
};

}  // namespace ashlar::cli::autoscale
