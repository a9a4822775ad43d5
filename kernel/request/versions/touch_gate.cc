#include "request/versions/touch_gate.h"

#include <algorithm>

#include "tables/spoken_protocol.h"

namespace ashlar::request {
namespace {

constexpr std::uint8_t protocol_of_touches = 11;

}  // namespace

/// One that is down since before this start counts with what it spoke last: sessions must outlast that, too.
bool TouchGate::knows_touches(NodeId node) const {
    const ledger::State& state = changes_.state();
    if (std::ranges::binary_search(state.agreed.move.dead, node)) return true;
    return tables::spoken_protocol(node, members_, state.addresses) >= protocol_of_touches;
}

bool TouchGate::is_open() {
    const ledger::Agreed& agreed = changes_.state().agreed;
    if (const std::pair now(agreed.epoch(), members_.changes()); as_of_ != now) {
        as_of_ = now;
        open_ = std::ranges::all_of(agreed.members(), [this](const Member& one) { return knows_touches(one.node); });
    }
    return open_;
}

}  // namespace ashlar::request
