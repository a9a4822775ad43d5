// Expands the machine names in an operator's request. Use it only on the event loop.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "balance/node_machines.h"
#include "server/planning/named_edits.h"

namespace ashlar::server {

class NamedMachines : public balance::NodeMachines {
public:
    NamedMachines(const ledger::Changes& changes, const member::Members& members)
        : NodeMachines(changes, members), names_(changes, members) {}

    /// Returns the names by which a plan can add the waiting nodes. If all nodes of a machine are waiting, they get one
    /// name, "machine:NAME".
    std::vector<std::string> words_for(const Entries& waiting) const;

    /// Works like NamedEdits::edit_of, but also accepts the names of whole machines.
    Result<balance::RingEdit> edit_of(const RingRequest& asked) const;

private:
    using Names = std::vector<std::string>;
    enum class Who : std::uint8_t { joins, stays, is_member };
    /// Returns the machine that an operator's argument names, or "" if the argument names a node or nothing.
    std::string machine_in(const std::string& word) const;
    Result<Names> nodes_of(const std::string& word, Who who) const;
    Result<Names> newcomers_on(const std::string& machine) const;
    Result<RingRequest> spelled_out(const RingRequest& asked) const;

    NamedEdits names_;
};

/// Divides the free space of a disk among the nodes that share it, because each of them reports all of that space.
class SharedDisks {
public:
    explicit SharedDisks(const member::Members& members);
    std::uint64_t free_bytes(const wire::RosterEntry& entry) const;

private:
    /// The number of nodes for each machine and device.
    std::map<std::pair<std::string, std::uint32_t>, std::uint64_t> nodes_;
};

}  // namespace ashlar::server
