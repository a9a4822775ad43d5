// Finds the nodes and tables that an operator named, and makes an edit of the ring of what was asked. Loop only.
#pragma once

#include <string>
#include <vector>

#include "balance/ring_plan.h"
#include "ledger/changes.h"
#include "member/members.h"
#include "port/ring_request.h"

namespace ashlar::balance {

class NamedEdits {
public:
    NamedEdits(const ledger::Changes& changes, const member::Members& members) : changes_(changes), members_(members) {}

    /// As people call the node; its digits if nobody has said.
    std::string name_of(NodeId node) const;
    /// "n1, n2 and n3"
    std::string list_of(const std::vector<NodeId>& nodes, const char* last = " and ") const;
    /// New nodes that can be taken in, "n4" before "n10": not one that waits to replace the member with its name, for
    /// example.
    std::vector<const wire::RosterEntry*> waiting() const;
    /// Fails in words for who cannot join, leave or be replaced.
    Result<RingEdit> edit_of(const port::RingRequest& asked) const;

private:
    const ledger::Agreed& agreed() const { return changes_.state().agreed; }
    /// Fails with not_found for an unknown name, with conflict if several nodes have it.
    Result<const wire::RosterEntry*> find(const std::string& name, bool is_new) const;
    Result<NodeId> find_member(const std::string& name) const;
    Result<NodeId> find_staying(const std::string& name) const;
    Result<void> add_newcomers(const port::RingRequest& asked, RingEdit& edit) const;
    Result<void> add_changes(const port::RingRequest& asked, RingEdit& edit) const;

    const ledger::Changes& changes_;
    const member::Members& members_;
};

}  // namespace ashlar::balance
