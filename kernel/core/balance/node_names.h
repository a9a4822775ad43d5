// Names nodes in the messages that operators read. Event loop only.
#pragma once

#include <string>
#include <vector>

#include "ledger/changes.h"
#include "member/members.h"

namespace ashlar::balance {

class NodeNames {
public:
    NodeNames(const ledger::Changes& changes, const member::Members& members) : changes_(changes), members_(members) {}

    /// Returns the node's name, or its ID in hexadecimal if the name is unknown.
    std::string name_of(NodeId node) const;
    /// Lists the names of the nodes, as in "n1, n2 and n3".
    std::string list_of(const std::vector<NodeId>& nodes, const char* last = " and ") const;

protected:
    const ledger::Changes& changes_;
    const member::Members& members_;
};

}  // namespace ashlar::balance
