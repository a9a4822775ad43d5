// Machines that `ashlar cluster autoscale` has asked for and whose nodes are not in the cluster yet, and what has
// failed: racks that gave none, and machines whose nodes never came. Pure: it is told the time.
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

using Place = std::pair<std::string, std::string>;  ///< data centre, rack

/// Plain values, so that they can be handed to the next autoscale (memory.h). Times are seconds.
struct Memory {
    struct Order {
        Place where;
        std::int64_t since = 0;  ///< its command began, or ended well
        bool runs = true;        ///< its command
    };
    /// One that gave no node, since it last gave one.
    struct Rack {
        std::int64_t tries = 0;
        std::int64_t failed = 0;  ///< when, the last time
        bool is_hopeless = false;
        std::string why;
    };
    /// A machine whose node never came.
    struct Broken {
        enum class State : std::uint8_t { runs_on, is_returned_now, was_returned };
        Place where;
        State state = State::runs_on;
        std::int64_t since = 0;  ///< in this state
    };
    std::map<std::string, Order> orders;  ///< by name
    std::map<Place, Rack> racks;
    std::map<std::string, Broken> broken;  ///< by name
};

class OrderedMachines {
public:
    /// `returns`: there is a command that returns a machine.
    explicit OrderedMachines(bool returns) : returns_(returns) {}

    /// The rack for the next machine: `wished`, else the one with fewest nodes, so that replicas stay apart; but none
    /// that gave no node lately, while there are others. Nothing: it has failed a moment ago.
    std::optional<Place> place(const Seen& seen, const std::string& datacentre, const std::optional<Place>& wished,
                               std::int64_t now) const;
    /// Its command is run now.
    void order(const std::string& node, const Place& where, std::int64_t now);
    /// The command has ended. `how`: "with exit code 3 after 12 s". Returns what to say of it.
    std::string ended(const std::string& node, bool well, const std::string& how, std::int64_t now);
    /// Nobody was asked for it after all.
    void forget(const std::string& node) { memory_.orders.erase(node); }
    /// Forgets those that came, and gives up on those that did not, with a sentence for each.
    std::vector<std::string> look(const Seen& seen, std::int64_t now);
    /// Broken machines for which the command that returns them is to be run now.
    std::vector<std::pair<std::string, Place>> to_return(std::int64_t now);
    /// That command has ended.
    void returned(const std::string& node, bool well, std::int64_t now);

    bool is_awaited(const std::string& node) const { return memory_.orders.contains(node); }
    std::set<std::string> awaited() const;
    /// Of those that are awaited there, how many no node has shown itself for.
    std::size_t count_coming(const Seen& seen, const std::string& datacentre) const;
    /// Names of broken machines, which the next one shall not have.
    std::set<std::string> set_aside() const;
    /// Broken machines that somebody still pays for.
    std::vector<std::string> unreturned(const std::string& datacentre) const;
    /// Its node must not be taken in, should it come after all.
    bool is_given_back(const std::string& node) const;
    /// What keeps machines from coming there, in parts of a sentence.
    std::vector<std::string> troubles(const Seen& seen, const std::string& datacentre, std::int64_t now) const;

    const Memory& memory() const { return memory_; }
    void recall(Memory memory) { memory_ = std::move(memory); }

private:
    /// Returns what follows from it, for people.
    std::string fail(const Memory::Order& order, std::string why, std::int64_t now);
    bool is_passed_over(const Place& where, std::int64_t now) const;
    /// Not before then is it asked again.
    std::int64_t next_try(const Place& where) const;
    std::map<Place, int> count_nodes(const Seen& seen, const std::string& datacentre) const;

    bool returns_;
    Memory memory_;
};

/// "2 min"
std::string time_text(std::int64_t seconds);

}  // namespace ashlar::cli::autoscale
