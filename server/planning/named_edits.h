// Resolves the node and table names in an operator's request, and turns the request into a RingEdit. Event loop only.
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

    /// Returns the node's name, or its ID in hexadecimal if the name is unknown.
    std::string name_of(NodeId node) const;
    /// Lists the names of the nodes, as in "n1, n2 and n3".
    std::string list_of(const std::vector<NodeId>& nodes, const char* last = " and ") const;
    /// Returns the new nodes that can be added, with "n4" sorted before "n10". This excludes, for example, a node that
    /// is waiting to replace the member of the same name.
    std::vector<const wire::RosterEntry*> waiting() const;
    /// Fails with an explanation if a named node cannot join, leave or be replaced.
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
