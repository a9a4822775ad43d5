#include "request/versions/common_protocol.h"

#include <algorithm>

#include "tables/spoken_protocol.h"

namespace ashlar::request {

std::uint8_t CommonProtocol::get() {
    const ledger::State& state = changes_.state();
    if (const std::pair now(state.agreed.epoch(), members_.changes()); as_of_ != now) {
        as_of_ = now;
        protocol_ = wire::protocol_max;
        for (const Member& member : state.agreed.members())
            if (!std::ranges::binary_search(state.agreed.move.dead, member.node))
                protocol_ = std::min(protocol_, tables::spoken_protocol(member.node, members_, state.addresses));
    }
    return protocol_;
}

}  // namespace ashlar::request
