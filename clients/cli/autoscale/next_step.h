// What `ashlar cluster autoscale` does next: nodes are asked for, taken in, and let go. Pure: it is told the time.
//
// The name of a node is the request for it. A command that finds a machine of that name starts no second one, so it can
// be run again at any time, also by another autoscale or after a restart of this one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "autoscale/ordered_machines.h"
#include "autoscale/seen.h"

namespace ashlar::cli::autoscale {

struct Rules {
    std::int32_t most = 0;                ///< nodes in each data centre, never passed; with machines that run on
    std::int32_t least = 0;               ///< that stay in any case; the advice keeps as many as replicas
    bool adds = false;                    ///< there is a command that starts a machine
    std::int64_t replace_dead_after = 0;  ///< seconds; 0: never
    bool returns = false;                 ///< there is a command that returns a machine
};

struct Step {
    enum class Kind {
        none,    ///< only says something
        add,     ///< run the command that starts a machine of this name
        join,    ///< take these nodes in with one plan; none: only give up `dead`
        leave,   ///< let this node go
        cancel,  ///< of a node that leaves and is needed
        remove,  ///< the node has left, or never came
    };
    Kind kind = Kind::none;
    std::string datacentre;
    std::string rack;                ///< add, remove
    std::vector<std::string> nodes;  ///< one, but for join
    std::string dead;                ///< join: the member whose place the node takes
    bool is_own = false;             ///< remove: by its name the machine was asked for, and a command returns it
    std::string sentence;            ///< for the log
};

class Autoscale {
public:
    explicit Autoscale(const Rules& rules) : rules_(rules), machines_(rules.returns) {}

    /// A sentence that changes nothing is said once, until its reason has passed.
    std::vector<Step> next(const Seen& seen, std::int64_t now);
    /// The command for this machine has ended. `how`: "with exit code 3 after 12 s".
    Step added(const std::string& node, bool well, const std::string& how, std::int64_t now);
    /// The command that returns this machine has ended.
    void returned(const std::string& node, bool well, std::int64_t now) { machines_.returned(node, well, now); }
    /// Nobody was asked for it after all.
    void forget(const std::string& node) { machines_.forget(node); }
    /// A step was agreed on: nodes that have not heard of this ring are not listened to.
    void agreed(std::int64_t epoch) { epoch_ = std::max(epoch_, epoch); }
    /// The cluster has agreed to let it go.
    void leaves(const std::string& node) { leaving_.insert(node); }
    /// The cluster has agreed to do without it.
    void gave_up(const std::string& dead) {
        given_up_.insert(dead);
        leaving_.erase(dead);
    }
    /// The cluster has refused a step, and this sentence says why.
    void refused(const std::string& datacentre, const std::string& sentence) { refusals_[datacentre] = sentence; }

    /// One sentence for each data centre in which something has failed, for the status of the cluster. Call it when the
    /// steps of next() are taken.
    std::map<std::string, std::string> troubles(const Seen& seen, std::int64_t now) const;
    const Memory& memory() const { return machines_.memory(); }
    /// What a former autoscale knew; before the first step.
    void recall(Memory memory) { machines_.recall(std::move(memory)); }

private:
    /// What a data centre lacks.
    struct Lack {
        std::size_t nodes = 0;
        std::size_t machines = 0;    ///< so many may run beside those of members: new, waiting or broken ones
        std::optional<Place> where;  ///< if it gives machines; else in the emptiest racks
        std::string why;
    };
    /// New nodes of one name: a command has worked twice.
    struct Twins {
        std::int64_t since = 0;
        std::string datacentre;
        std::set<std::string> nodes;  ///< by their 16 digits
    };
    void look_for_twins(const Seen& seen, std::int64_t now);
    std::vector<std::string> find_waiting(const thrift::CapacityAdvice& advice, std::int64_t now,
                                          std::vector<Step>& out);
    void find_leaving(const Seen& seen, std::int64_t now);
    void note_silent(const Seen& seen, std::int64_t now);
    void let_go(const Seen& seen, std::int64_t now, std::vector<Step>& out);
    bool bring_back(const Seen& seen, std::vector<Step>& out);
    bool order(const Seen& seen, const thrift::CapacityAdvice& advice, const Lack& lack, std::size_t waiting,
               std::int64_t now, std::vector<Step>& out);
    std::optional<std::vector<std::string>> find_newcomers(const Seen& seen, const thrift::CapacityAdvice& advice,
                                                           const Lack& lack, std::int64_t now, std::vector<Step>& out);
    void grow(const Seen& seen, const thrift::CapacityAdvice& advice, std::int64_t now, std::vector<Step>& out);
    void shrink(const Seen& seen, const thrift::CapacityAdvice& advice, std::vector<Step>& out);
    void replace_dead(const Seen& seen, const thrift::CapacityAdvice& advice, std::int64_t now, std::vector<Step>& out);
    void say(std::vector<Step>& out, const std::string& datacentre, std::string sentence);

    Rules rules_;
    std::int64_t epoch_ = 0;  ///< the newest that a node has told of
    OrderedMachines machines_;
    std::map<std::string, Twins> twins_;  ///< by name
    std::set<std::string> leaving_;
    std::map<std::string, std::int64_t> silent_since_;   ///< members that are down
    std::set<std::string> given_up_;                     ///< were down: people may still have their machines
    std::map<std::string, std::int64_t> returned_;       ///< still up: when it was told to go
    std::map<std::string, std::string> refusals_;        ///< by data centre: of the last steps
    std::map<std::string, std::set<std::string>> said_;  ///< by data centre: sentences that changed nothing
};

}  // namespace ashlar::cli::autoscale
