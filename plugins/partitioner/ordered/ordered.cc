#include "ordered.h"

#include <algorithm>
#include <utility>

#include "deal.h"

namespace ashlar::ordered {

namespace {

std::uint32_t index_of(std::span<const Member> members, NodeId node) {
    const auto at =
        std::lower_bound(members.begin(), members.end(), node, [](const Member& m, NodeId n) { return m.node < n; });
    const bool able = at != members.end() && at->node == node && at->capacity > 0;
    return able ? static_cast<std::uint32_t>(at - members.begin()) : nobody;
}

bool has_same_nodes(const PlanRequest& request) {
    return request.current != nullptr &&
           std::ranges::equal(request.members, request.current->members, {}, &Member::node, &Member::node);
}

}  // namespace

Result<Ring> Ordered::plan(const PlanRequest& request) const noexcept {
    const auto able = static_cast<std::uint32_t>(
        std::count_if(request.members.begin(), request.members.end(), [](const Member& m) { return m.capacity > 0; }));
    if (able == 0) return fail(Code::invalid_request, "no node can own a range: node.capacity is 0 on every node");

    Ring ring;
    ring.epoch.value = request.current != nullptr ? request.current->epoch.value + 1 : 1;
    ring.members.assign(request.members.begin(), request.members.end());
    if (request.current != nullptr && !request.current->claims.empty())
        ring.claims = request.current->claims;
    else
        for (Token cut : first_cuts(alphabet_, claims_)) ring.claims.push_back(Claim{cut, {}});

    const bool measured = request.loads.size() == ring.claims.size();
    std::vector<std::uint64_t> weighed = !measured && request.current != nullptr && !request.current->claims.empty()
                                             ? presumed_weights(*request.current)
                                             : weights(request.loads, ring.claims.size());
    // Halves by tokens are a guess, which the next plan of this kind corrects. Who joins or leaves gets what is known.
    if (measured && has_same_nodes(request)) halve_heavy(ring.claims, weighed, claims_);
    std::vector<std::uint32_t> owners;
    for (const Claim& claim : ring.claims) owners.push_back(index_of(request.members, claim.owner));
    deal(owners, weighed, request.members, std::min(request.replicas, able), measured);
    for (std::size_t p = 0; p < owners.size(); ++p) ring.claims[p].owner = ring.members[owners[p]].node;
    return ring;
}

}  // namespace ashlar::ordered
