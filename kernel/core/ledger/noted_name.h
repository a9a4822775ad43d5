#pragma once

#include <algorithm>
#include <string_view>

#include "ledger/ledger.h"

namespace ashlar::ledger {

/// Returns the node.name that this node has recorded for a member, or an empty string.
inline std::string_view noted_name(const State& state, NodeId member) {
    const auto found = std::ranges::find(state.addresses, member, &Address::node);
    return found == state.addresses.end() ? std::string_view() : std::string_view(found->name);
}

}  // namespace ashlar::ledger
