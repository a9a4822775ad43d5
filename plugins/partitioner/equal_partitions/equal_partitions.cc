#include "equal_partitions.h"

#include <algorithm>
#include <bit>
#include <utility>
#include <vector>

#include "even_out.h"
#include "kit/equal_claims.h"
#include "kit/hash.h"
#include "layout.h"
#include "quota.h"
#include "rack_walks.h"
#include "runs.h"
#include "shift.h"

namespace ashlar::equal_partitions {

namespace {

std::uint32_t index_of(std::span<const Member> members, NodeId node) {
    auto at =
        std::lower_bound(members.begin(), members.end(), node, [](const Member& m, NodeId n) { return m.node < n; });
    return at != members.end() && at->node == node ? static_cast<std::uint32_t>(at - members.begin()) : nobody;
}

/// How many partitions the current ring has, whatever the setting; that, if there is none or it is cut otherwise.
std::uint32_t partitions_of(const Ring* current, std::uint32_t setting) {
    if (current == nullptr || current->claims.size() > partitions_max || !kit::has_equal_partitions(*current))
        return setting;
    return static_cast<std::uint32_t>(current->claims.size());
}

/// Who owns what today; empty if the current ring is cut otherwise.
Owners owners_today(const PlanRequest& request, std::uint32_t partitions) {
    Owners owners;
    if (request.current == nullptr || request.current->claims.size() != partitions) return owners;
    for (const Claim& claim : request.current->claims) owners.push_back(index_of(request.members, claim.owner));
    return owners;
}

}  // namespace

Token EqualPartitions::token(View key) const noexcept {
    return kit::hash64(key);
}

Result<Ring> EqualPartitions::plan(const PlanRequest& request) const noexcept {
    const auto able = static_cast<std::uint32_t>(
        std::count_if(request.members.begin(), request.members.end(), [](const Member& m) { return m.capacity > 0; }));
    if (able == 0) return fail(Code::invalid_request, "no node can own a partition: node.capacity is 0 on every node");

    const std::uint32_t window = std::min(request.replicas, able);
    const std::uint32_t partitions = partitions_of(request.current, partitions_);
    const Owners before = owners_today(request, partitions);
    Owners owners = before;
    const bool is_new = owners.empty() || able <= request.replicas;
    const bool was_doubled = !is_new && has_runs(*request.current, window);
    if (is_new) {
        owners = lay_out(request.members, partitions, window);
    } else if (was_doubled) {
        owners = deal_runs(request, window);
    } else {
        const std::vector<Member> members =
            in_proportion(request.members, count(owners, request.members.size()), request.current->members);
        shift(owners, members, window);
    }
    if (!is_new && request.loads.size() == owners.size()) even_out(owners, request.loads, request.members, window);
    if (!was_doubled) spread_walks(owners, before, request.members, window);

    Ring ring;
    ring.epoch.value = request.current != nullptr ? request.current->epoch.value + 1 : 1;
    ring.members.assign(request.members.begin(), request.members.end());
    ring.claims.reserve(partitions);
    for (std::uint32_t p = 0; p < partitions; ++p)
        ring.claims.push_back(Claim{kit::first_token(p, partitions), ring.members[owners[p]].node});
    return ring;
}

}  // namespace ashlar::equal_partitions
