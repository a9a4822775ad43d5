#include "ring/rack_plan.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "ring/machines.h"

namespace ashlar::ring {
namespace {

using Rack = std::pair<View, View>;  ///< A data centre and a rack in it.

constexpr std::uint64_t whole_ppm = 1'000'000;
/// Up to 1% of keys may have two replicas in a rack, because partitions rarely divide evenly among the racks.
constexpr std::uint32_t crowded_least = 10'000;
constexpr std::uint64_t weight_one = 1u << 20;

Rack rack_of(const Member& member) {
    return {member.datacentre, member.rack};
}

std::map<View, std::set<View>> racks_by_datacentre(const Ring& ring) {
    std::map<View, std::set<View>> out;
    for (const Member& member : ring.members)
        if (member.capacity > 0) out[member.datacentre].insert(member.rack);
    return out;
}

bool has_several_racks(const std::map<View, std::set<View>>& racks) {
    return std::ranges::any_of(racks, [](const auto& centre) { return centre.second.size() > 1; });
}

struct Racks {
    std::map<Rack, std::uint64_t> capacity;
    std::uint64_t all = 0;
    explicit Racks(std::span<const Member> members) {
        for (const Member& member : members) {
            if (member.capacity == 0) continue;
            capacity[rack_of(member)] += member.capacity;
            all += member.capacity;
        }
    }
};
using Shares = std::map<Rack, std::uint64_t>;  ///< Each rack's part of the ring, where weight_one is the whole.

/// Divides the ring among the racks by capacity, with one bound. If there are at least `replicas` racks, none gets more
/// than 1/replicas of the ring. If there are at most that many, none gets less. The remainder is divided among the
/// racks that the bound does not affect.
Shares bounded_shares(const Racks& racks, std::uint32_t replicas) {
    const std::uint64_t bound = weight_one / replicas;
    const bool many = racks.capacity.size() >= replicas, few = racks.capacity.size() <= replicas;
    Shares out;
    std::uint64_t left = weight_one, all = racks.all;
    const auto beyond = [&](const auto& rack) {
        const std::uint64_t share = rack.second * left / all;
        return !out.contains(rack.first) && ((many && share > bound + 1) || (few && share + 1 < bound));
    };
    for (;;) {
        const auto next = std::ranges::find_if(racks.capacity, beyond);
        if (next == racks.capacity.end()) break;
        out[next->first] = bound;
        left -= bound;
        all -= next->second;
        if (all == 0) break;
    }
    for (const auto& [rack, own] : racks.capacity)
        if (!out.contains(rack)) out[rack] = own * left / all;
    return out;
}

Shares equal_shares(const Racks& racks) {
    Shares out;
    for (const auto& [rack, own] : racks.capacity) out[rack] = weight_one / racks.capacity.size();
    return out;
}

/// Returns the members with capacities adjusted to `shares`, or none if that would more than double a rack's data.
std::vector<Member> weighed(std::span<const Member> members, const Racks& racks, const Shares& shares) {
    for (const auto& [rack, share] : shares)
        if (share * racks.all > 2 * weight_one * racks.capacity.at(rack) + racks.all) return {};
    const auto weight_of = [&](const Member& member) {
        const Rack rack = rack_of(member);
        return member.capacity == 0 ? 0 : shares.at(rack) * member.capacity / racks.capacity.at(rack);
    };
    std::uint64_t most = 1;
    for (const Member& member : members) most = std::max(most, weight_of(member));
    // The largest capacity is scaled to 120, which is divisible by 2, 3, 4 and 5 and so limits rounding errors.
    constexpr std::uint64_t largest = 120;
    std::vector<Member> out(members.begin(), members.end());
    for (Member& member : out)
        if (member.capacity > 0)
            member.capacity =
                static_cast<std::uint32_t>(std::max<std::uint64_t>((weight_of(member) * largest + most / 2) / most, 1));
    return out;
}

/// Sets each member's capacity to its number of partitions, so that the partitioner sees the ring as balanced.
Ring as_owned(const Ring& ring) {
    std::map<NodeId, std::uint32_t> owned;
    for (const Claim& claim : ring.claims) ++owned[claim.owner];
    Ring out = ring;
    for (Member& member : out.members) member.capacity = member.capacity == 0 ? 0 : std::max(owned[member.node], 1u);
    return out;
}

}  // namespace

std::uint32_t crowded_ppm(const Ring& ring, const Replicator& replicator, const Replication& replication) {
    if (!has_several_racks(racks_by_datacentre(ring))) return 0;
    return crowded_ppm(*PreferenceLists::of(replicator, ring, replication));
}

std::uint32_t crowded_ppm(const PreferenceLists& lists, const Ring* before) {
    const Ring& ring = lists.ring();
    std::map<View, std::set<View>> racks = racks_by_datacentre(ring);
    if (before != nullptr) {
        const std::map<View, std::set<View>> known = racks_by_datacentre(*before);
        for (auto& [datacentre, there] : racks) {
            const auto was = known.find(datacentre);
            std::erase_if(there, [&](View rack) { return was == known.end() || !was->second.contains(rack); });
        }
    }
    if (!has_several_racks(racks)) return 0;
    std::uint64_t crowded = 0;
    for (std::size_t at = 0; at < ring.claims.size(); ++at) {
        const TokenRange tokens = ring.range_of(at);
        std::map<View, std::pair<std::size_t, std::set<View>>> used;  // Replicas and racks, by data centre.
        for (const NodeId node : lists.owners(at)) {
            const Member* owner = ring.member(node);
            auto& [owners, there] = used[owner->datacentre];
            ++owners;
            there.insert(owner->rack);
        }
        const bool is_crowded = std::ranges::any_of(used, [&racks](const auto& centre) {
            const auto& [owners, there] = centre.second;
            return there.size() < std::min(owners, racks.at(centre.first).size());
        });
        if (is_crowded) crowded += ((tokens.last - tokens.first) >> 24) + 1;
    }
    return static_cast<std::uint32_t>(crowded * whole_ppm >> 40);
}

namespace {

/// Calls the partitioner, and copies the members into its ring, because older plugins drop their `machine` field.
Result<Ring> plan_claims(const Partitioner& partitioner, const PlanRequest& request) {
    Result<Ring> out = partitioner.plan(request);
    if (out) out->members.assign(request.members.begin(), request.members.end());
    return out;
}

Result<Ring> plan_by_racks(const Partitioner& partitioner, const Replicator& replicator, const Replication& replication,
                           const PlanRequest& request) {
    Result<Ring> plain = plan_claims(partitioner, request);
    if (!plain) return plain;
    const Racks racks(request.members);
    if (racks.capacity.size() < 2 || request.replicas < 2) return plain;
    std::uint32_t crowded = crowded_ppm(*plain, replicator, replication);
    if (crowded <= crowded_least) return plain;
    Ring current;
    PlanRequest again = request;
    if (request.current != nullptr) {
        current = as_owned(*request.current);
        again.current = &current;
    }
    for (const Shares& shares : {bounded_shares(racks, request.replicas), equal_shares(racks)}) {
        const std::vector<Member> members = weighed(request.members, racks, shares);
        if (members.empty()) continue;
        again.members = members;
        Result<Ring> spread = plan_claims(partitioner, again);
        // Discard the attempt if the adjusted capacities have multiplied the partitions, as they do with hash_ring.
        if (!spread || spread->claims.size() > 2 * plain->claims.size()) continue;
        const std::uint32_t left = crowded_ppm(*spread, replicator, replication);
        if (left > crowded / 2) continue;
        crowded = left;
        plain = std::move(spread);
        if (crowded <= crowded_least) break;
    }
    return plain;
}

}  // namespace

Result<Ring> plan_over_racks(const Partitioner& partitioner, const Replicator& replicator,
                             const Replication& replication, const PlanRequest& request) {
    Result<Ring> out = plan_by_racks(partitioner, replicator, replication, MachinesAsRacks(request).request());
    if (out) out->members.assign(request.members.begin(), request.members.end());
    return out;
}

}  // namespace ashlar::ring
