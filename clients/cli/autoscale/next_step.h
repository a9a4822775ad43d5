// Decides the next steps of `ashlar cluster autoscale`: requesting machines, and adding and removing nodes. It performs
// no I/O, and the caller supplies the time.
//
// A node's name identifies the request for its machine. The add command starts no second machine if one with that name
// exists, so it is safe to repeat, even from another autoscaler or after a restart. Autoscalers therefore request the
// names that others have requested, and avoid the names that others have reserved (see Claims).
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "autoscale/memory.h"
#include "autoscale/ordered_machines.h"
#include "autoscale/removed_machines.h"
#include "autoscale/seen.h"

namespace ashlar::cli::autoscale {

struct Rules {
    std::int32_t most = 0;   ///< The limit on nodes per data centre, including removed ones that still run.
    std::int32_t least = 0;  ///< The minimum number of nodes. The replica count may require more.
    bool adds = false;       ///< There is a command that starts a machine.
    std::int64_t replace_dead_after = 0;  ///< Seconds of downtime before a node is replaced. 0 means never.
    bool returns = false;                 ///< There is a command that releases a machine.
    std::int64_t machine_time = 0;        ///< Seconds that a machine usually takes to start.
};

struct Step {
    enum class Kind {
        none,    ///< Only log the sentence.
        add,     ///< Run the command that starts a machine with this name.
        join,    ///< Add the nodes, if any, and force-remove `dead`, if set, in one plan.
        leave,   ///< Remove the nodes from the ring.
        cancel,  ///< Cancel the removal of a node that is needed again.
        remove,  ///< Release the machine of a node that has left or never appeared.
    };
    Kind kind = Kind::none;
    std::string datacentre;
    std::string rack;                ///< Set for add and remove.
    std::vector<std::string> nodes;  ///< Only a join and a leave can have several nodes.
    std::string dead;                ///< For a join, the dead member to force-remove.
    bool is_own = false;             ///< For a remove: the autoscaler named this machine, and so may release it.
    std::string sentence;            ///< The message for the log.
    /// For the remove of a machine whose node never appeared: when it was requested. The add command may have found an
    /// older machine that the cluster does not know, as after a restore, and such a machine must not be deleted.
    std::optional<std::int64_t> requested = {};
};

class Autoscale {
public:
    explicit Autoscale(const Rules& rules) : rules_(rules), machines_(rules.returns, rules.machine_time) {}

    /// Returns the steps that are due. A step that only logs a message is not repeated while its cause lasts.
    std::vector<Step> next(const Seen& seen, std::int64_t now);
    /// Records the end of the add command for this machine. `how` is a text such as "with exit code 3 after 12 s".
    Step added(const std::string& node, bool well, const std::string& how, std::int64_t now);
    /// Records the end of the command that releases this machine. Every remove step needs this call.
    void returned(const std::string& node, bool well, std::int64_t now);
    /// Forgets an add step that was not carried out, as in a dry run.
    void forget(const std::string& node) { machines_.forget(node); }
    /// Records the epoch of a committed ring change. Reports from nodes with an older ring are then ignored.
    void agreed(std::int64_t epoch) { epoch_ = std::max(epoch_, epoch); }
    bool is_outdated(const Seen& seen) const { return seen.epoch < epoch_; }
    /// Records that the node's removal has been committed.
    void leaves(const std::string& node) { removed_.decommissioned(node); }
    /// Records that the dead node's forced removal has been committed.
    void gave_up(const std::string& dead, std::int64_t now) { removed_.force_removed(dead, now); }
    /// Records that the cluster has rejected a step, for the reason in `sentence`.
    void refused(const std::string& datacentre, const std::string& sentence) { refusals_[datacentre] = sentence; }

    /// Returns a message for `ashlar status` about each data centre in which scaling has failed. Call this after
    /// carrying out the steps of next().
    std::map<std::string, std::string> troubles(const Seen& seen, std::int64_t now) const;
    /// Returns the names that this autoscaler is using, including those in the steps that next() has returned.
    Claims claims() const { return {machines_.awaited(), releasing_}; }
    Memory memory() const { return {machines_.memory(), removed_.record()}; }
    /// Restores the state of an earlier autoscaler. Call this before the first next().
    void recall(Memory memory);

private:
    /// Describes how many nodes a data centre lacks, where they should go, and why.
    struct Lack {
        std::size_t nodes = 0;
        std::size_t machines = 0;    ///< How many machines outside the ring --max-nodes still allows.
        std::optional<Place> where;  ///< The preferred rack. The emptiest racks are the fallback.
        std::string why;
    };
    /// New nodes that share a name, which happens if an add command has started two machines.
    struct Twins {
        std::int64_t since = 0;
        std::string datacentre;
        std::set<std::string> nodes;  ///< Their node IDs.
    };
    void notice_restore(const Seen& seen, std::int64_t now, std::vector<Step>& out);
    void look_for_twins(const Seen& seen, std::int64_t now);
    std::vector<std::string> find_waiting(const thrift::CapacityAdvice& advice, std::int64_t now,
                                          std::vector<Step>& out);
    void note_silent(const Seen& seen, std::int64_t now);
    bool cancel_removal(const Seen& seen, std::vector<Step>& out);
    bool is_reserved(const Seen& seen, const std::string& name) const;
    std::string name_to_request(const Seen& seen, const std::string& datacentre) const;
    void release_due(const Seen& seen, std::int64_t now, std::vector<Step>& out);
    bool order(const Seen& seen, const thrift::CapacityAdvice& advice, const Lack& lack, std::size_t waiting,
               std::int64_t now, std::vector<Step>& out);
    std::optional<std::vector<std::string>> find_newcomers(const Seen& seen, const thrift::CapacityAdvice& advice,
                                                           const Lack& lack, std::int64_t now, std::vector<Step>& out);
    Lack lack_of(const Seen& seen, const thrift::CapacityAdvice& advice) const;
    void release_unneeded(const Seen& seen, const thrift::CapacityAdvice& advice, std::int64_t now);
    void grow(const Seen& seen, const thrift::CapacityAdvice& advice, std::int64_t now, std::vector<Step>& out);
    void shrink(const Seen& seen, const thrift::CapacityAdvice& advice, std::vector<Step>& out);
    void replace_dead(const Seen& seen, const thrift::CapacityAdvice& advice, std::int64_t now, std::vector<Step>& out);
    void log_once(std::vector<Step>& out, const std::string& datacentre, std::string sentence);

    Rules rules_;
    std::int64_t epoch_ = 0;  ///< The newest ring epoch that any node has reported.
    OrderedMachines machines_;
    RemovedMachines removed_;
    std::set<std::string> releasing_;                     ///< The machines whose remove commands have not ended.
    std::map<std::string, Twins> twins_;                  ///< By node name.
    std::map<std::string, std::int64_t> unneeded_since_;  ///< For the autoscaler's machines that are waiting to join.
    /// For each member that is down, the time at which it was last heard from.
    std::map<std::string, std::int64_t> silent_since_;
    std::map<std::string, std::string> refusals_;  ///< The latest rejected step, by data centre.
    /// The messages that were already logged and must not be repeated, by data centre.
    std::map<std::string, std::set<std::string>> logged_;
    std::optional<std::int64_t> older_since_;  ///< Since when all running nodes have had a ring before `epoch_`.
};

}  // namespace ashlar::cli::autoscale
