// The name that this node has noted of a member.
#pragma once

#include <algorithm>
#include <string_view>

#include "ledger/ledger.h"

namespace ashlar::ledger {

/// Its node.name; empty: none is noted.
inline std::string_view noted_name(const State& state, NodeId member) {
    const auto found = std::ranges::find(state.addresses, member, &Address::node);
    return found == state.addresses.end() ? std::string_view() : std::string_view(found->name);
}

}  // namespace ashlar::ledger
