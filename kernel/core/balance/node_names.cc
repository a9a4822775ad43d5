#include "balance/node_names.h"

#include "kit/text.h"

namespace ashlar::balance {

std::string NodeNames::name_of(NodeId node) const {
    if (const wire::RosterEntry* entry = members_.entry(node)) return entry->name;
    for (const ledger::Address& noted : changes_.state().addresses)
        if (noted.node == node && !noted.name.empty()) return noted.name;
    return kit::hex16(node.value);
}

std::string NodeNames::list_of(const std::vector<NodeId>& nodes, const char* last) const {
    std::string out;
    for (std::size_t i = 0; i < nodes.size(); ++i)
        out += kit::text(i == 0 ? "" : i + 1 == nodes.size() ? last : ", ", name_of(nodes[i]));
    return out;
}

}  // namespace ashlar::balance
