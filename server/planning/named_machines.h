// Maps nodes to the machines that they run on, and expands the machine names in an operator's request. Event loop only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "balance/named_edits.h"

namespace ashlar::balance {

class NamedMachines {
public:
    using Entries = std::vector<const wire::RosterEntry*>;

    NamedMachines(const ledger::Changes& changes, const member::Members& members)
        : changes_(changes), members_(members), names_(changes, members) {}

    /// Returns the machine that the node reports, or else the one in the ring. It is empty for a node on its own
    /// machine.
    std::string machine_of(NodeId node) const;
    /// Returns the members on a machine, except those that were force-removed.
    std::vector<NodeId> members_on(View machine) const;
    /// Whether every node that is configured on this entry's machine is either a member or in `waiting`.
    bool is_complete(const wire::RosterEntry& entry, const Entries& waiting) const;
    /// Returns the names by which a plan can add the waiting nodes. A complete machine gets one name
    /// (kit/machine_word.h).
    std::vector<std::string> words_for(const Entries& waiting) const;

    /// Works like NamedEdits::edit_of, but also accepts the names of whole machines.
    Result<RingEdit> edit_of(const port::RingRequest& asked) const;
    /// Adds the machines of the nodes that the edit places. Existing members that report one of these machines are
    /// assigned to it in the ring, because they joined before the machine had several nodes.
    void add_machines(RingEdit& edit) const;

private:
    using Names = std::vector<std::string>;
    enum class Who : std::uint8_t { joins, stays, is_member };
    const ledger::Agreed& agreed() const { return changes_.state().agreed; }
    /// Returns the machine that a word names, or an empty string if it names none or is the name of a node.
    std::string machine_in(const std::string& word) const;
    Result<Names> nodes_of(const std::string& word, Who who) const;
    Result<Names> newcomers_on(const std::string& machine) const;
    Result<port::RingRequest> spelled_out(const port::RingRequest& asked) const;
    /// Returns the members of the target ring that report this machine, although the ring records another.
    std::vector<NodeId> misplaced_on(View machine) const;

    const ledger::Changes& changes_;
    const member::Members& members_;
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

}  // namespace ashlar::balance
