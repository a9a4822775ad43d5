// Tracks the machines that `ashlar cluster autoscale` has requested until their nodes appear, and the failures: racks
// that supplied no machine, and machines whose nodes never appeared. It performs no I/O, and the caller supplies the
// time.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "autoscale/seen.h"

namespace ashlar::cli::autoscale {

/// What the next autoscaler must know about requested machines (memory.h). Times are in seconds.
struct Orders {
    struct Order {
        Place where;
        std::int64_t since = 0;  ///< When the add command started or, if it has succeeded, when it ended.
        bool runs = true;        ///< The add command is still running.
        std::optional<std::int64_t> requested = {};  ///< When the add command started. Notes of 0.16.0 lack this.
    };
    /// A rack's failures since it last supplied a node.
    struct Rack {
        std::int64_t tries = 0;
        std::int64_t failed = 0;  ///< The time of the last failure.
        bool is_hopeless = false;
        std::string why;
    };
    /// A machine whose node never appeared, or was no longer needed when it did.
    struct Broken {
        enum class State : std::uint8_t { runs_on, is_returned_now, was_returned };
        Place where;
        State state = State::runs_on;
        std::int64_t since = 0;                      ///< When the machine entered this state.
        std::optional<std::int64_t> requested = {};  ///< As in Order. It is set only if no node has appeared.
    };
    std::map<std::string, Order> orders;  ///< By node name.
    std::map<Place, Rack> racks;
    std::map<std::string, Broken> broken;  ///< By node name.
};

class OrderedMachines {
public:
    /// `returns` says whether there is a command that releases a machine, and `machine_time_s` is how long a machine
    /// usually takes to start.
    OrderedMachines(bool returns, std::int64_t machine_time_s);

    /// Chooses the rack for the next machine: `wished`, or else the one with the fewest nodes, so that replicas stay
    /// apart. Racks that keep failing come last. Returns nothing if the chosen rack may not be retried yet.
    std::optional<Place> place(const Seen& seen, const std::string& datacentre, const std::optional<Place>& wished,
                               std::int64_t now) const;
    /// Records that the add command for this node is being started.
    void order(const std::string& node, const Place& where, std::int64_t now);
    /// Records the end of an add command. `how` is a text such as "with exit code 3 after 12 s". Returns the message to
    /// log, if any.
    std::string ended(const std::string& node, bool well, const std::string& how, std::int64_t now);
    /// Forgets a requested machine whose add command was never run.
    void forget(const std::string& node) { memory_.orders.erase(node); }
    /// Stops tracking requested machines whose nodes have appeared or are overdue. Returns a message per overdue one.
    std::vector<std::string> look(const Seen& seen, std::int64_t now);
    /// Returns the machines whose nodes never appeared and that are due to be released, and marks them as being
    /// released. A machine is kept while another autoscaler is still waiting for it. Call this after look().
    std::map<std::string, Orders::Broken> to_return(const Seen& seen, std::int64_t now);
    /// Makes a machine that is waiting to join due to be released. Its node is not added from now on.
    void give_back(const std::string& node, const Place& where, std::int64_t now);
    /// Records the end of the command that releases a machine.
    void returned(const std::string& node, bool well, std::int64_t now);

    bool is_awaited(const std::string& node) const { return memory_.orders.contains(node); }
    std::set<std::string> awaited() const;
    /// Returns how many machines have been requested for the data centre but have no node in the cluster yet.
    std::size_t count_coming(const Seen& seen, const std::string& datacentre) const;
    /// Returns the names of the machines whose nodes never appeared. These names must not be given to new machines.
    std::set<std::string> set_aside() const;
    /// Returns the machines whose nodes never appeared and that have not been released, so that they still cost money.
    std::vector<std::string> unreturned(const std::string& datacentre) const;
    /// Whether the machine has been or is being released. Its node must not be added if it appears late.
    bool is_given_back(const std::string& node) const;
    /// Describes the problems with starting or releasing machines in the data centre. Each text is meant to follow the
    /// word "autoscale", as in "autoscale cannot start nodes in rack r1 ...".
    std::vector<std::string> troubles(const Seen& seen, const std::string& datacentre, std::int64_t now) const;

    const Orders& memory() const { return memory_; }
    void recall(Orders memory) { memory_ = std::move(memory); }

private:
    /// Records that the rack has failed to supply the machine. Returns the part of the log message about the retry.
    std::string fail(const Orders::Order& order, std::string why, std::int64_t now);
    bool is_passed_over(const Place& where, std::int64_t now) const;
    /// The earliest time at which a machine may be requested in this rack again.
    std::int64_t next_try(const Place& where) const;
    std::map<Place, int> count_nodes(const Seen& seen, const std::string& datacentre) const;

    bool returns_;
    std::int64_t patience_s_;  ///< After a successful add command, the node has this long to appear in the cluster.
    Orders memory_;
};

/// Formats a duration, for example as "2 min".
std::string time_text(std::int64_t seconds);

}  // namespace ashlar::cli::autoscale
