// Which nodes run on which machine, and what an operator means by a whole one. Loop only.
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

    /// As the node says itself, else as the ring has it; empty: it has a machine to itself.
    std::string machine_of(NodeId node) const;
    /// Those that were not given up.
    std::vector<NodeId> members_on(View machine) const;
    /// Whether no node is missing that is set up on the machine of this one, beside members and `waiting`.
    bool is_complete(const wire::RosterEntry& entry, const Entries& waiting) const;
    /// Those that wait, as a plan shall name them: a complete machine by one word (kit/machine_word.h).
    std::vector<std::string> words_for(const Entries& waiting) const;

    /// As NamedEdits::edit_of, also of a request that names whole machines.
    Result<RingEdit> edit_of(const port::RingRequest& asked) const;
    /// Names the machines of those that the edit places. Members that say they run there, too, get that machine in the
    /// ring: they joined before it had several nodes.
    void add_machines(RingEdit& edit) const;

private:
    using Names = std::vector<std::string>;
    enum class Who : std::uint8_t { joins, stays, is_member };
    const ledger::Agreed& agreed() const { return changes_.state().agreed; }
    /// The machine that a word names, unless a node is called so; empty: none.
    std::string machine_in(const std::string& word) const;
    Result<Names> nodes_of(const std::string& word, Who who) const;
    Result<Names> newcomers_on(const std::string& machine) const;
    Result<port::RingRequest> spelled_out(const port::RingRequest& asked) const;
    /// Members of the wanted ring that say they run there, and have another machine in it.
    std::vector<NodeId> misplaced_on(View machine) const;

    const ledger::Changes& changes_;
    const member::Members& members_;
    NamedEdits names_;
};

/// Nodes of a machine that share a disk all report the same free bytes, and each can fill only its part of them.
class SharedDisks {
public:
    explicit SharedDisks(const member::Members& members);
    std::uint64_t free_bytes(const wire::RosterEntry& entry) const;

private:
    std::map<std::pair<std::string, std::uint32_t>, std::uint64_t> nodes_;  ///< by machine and device
};

}  // namespace ashlar::balance
