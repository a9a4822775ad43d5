#include "order.h"

#include "kit/short_walk.h"

namespace ashlar::datacentre_aware {

std::vector<Centre> centres_from(const Ring& ring, Token token, std::uint32_t replicas) {
    std::vector<Centre> out;
    kit::ClockwiseWalk walk(ring, token);
    for (const kit::MemberOrder& members : kit::walk_datacentres(ring, walk, replicas + kit::fallback_nodes, true)) {
        Centre& centre = out.emplace_back(Centre{ring.members[members.front()].datacentre, {}});
        centre.nodes.reserve(members.size());
        for (const std::size_t member : members) centre.nodes.push_back(ring.members[member].node);
    }
    return out;
}

}  // namespace ashlar::datacentre_aware
