// Resolves the node and table names in an operator's request, and turns the request into a balance::RingEdit. Use it
// only on the event loop.
#pragma once

#include <string>
#include <vector>

#include "balance/node_names.h"
#include "balance/ring_plan.h"
#include "server/planning/ring_request.h"

namespace ashlar::server {

class NamedEdits : public balance::NodeNames {
public:
    using NodeNames::NodeNames;

    /// Returns the new nodes that can be added, with "n4" sorted before "n10". A node that has the same name as a
    /// member is left out, for example, because it is waiting to replace that member.
    std::vector<const wire::RosterEntry*> waiting() const;
    /// Fails with an explanation if a named node cannot join, leave or be replaced.
    Result<balance::RingEdit> edit_of(const RingRequest& asked) const;

private:
    const ledger::Agreed& agreed() const { return changes_.state().agreed; }
    /// Fails with not_found for an unknown name, with conflict if several nodes have it.
    Result<const wire::RosterEntry*> find(const std::string& name, bool is_new) const;
    bool was_never_member(const wire::RosterEntry& entry) const;
    Result<const wire::RosterEntry*> find_newcomer(const std::string& name) const;
    Result<NodeId> find_member(const std::string& name) const;
    Result<NodeId> find_staying(const std::string& name) const;
    Result<void> add_newcomers(const RingRequest& asked, balance::RingEdit& edit) const;
    Result<void> add_changes(const RingRequest& asked, balance::RingEdit& edit) const;
};

}  // namespace ashlar::server
