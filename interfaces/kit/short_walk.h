// Computes the beginning of a preference list without walking around the whole ring.
//
// The kernel later reorders each data centre's nodes round-robin by machine: the first node of each machine, then the
// second of each, and so on. These walks stop once more nodes could not change the replicas or the first fallback nodes
// in that order. The code is pure, and may run on any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

#include "kit/clockwise.h"
#include "kit/member_sites.h"

namespace ashlar::kit {

/// The kernel keeps at most this many fallback nodes of each data centre in a preference list.
inline constexpr std::size_t fallback_nodes = 16;

/// Indices into Ring::members.
using MemberOrder = std::vector<std::size_t>;

/// Orders the members of a data centre so that its racks or its machines take turns. Only members that can hold data
/// count.
class Turns {
public:
    /// `group` has the number of each member's rack or machine, and `groups` is the count of those numbers.
    Turns(const Ring& ring, const MemberSites& sites, std::span<const std::uint32_t> group, std::uint32_t groups)
        : sites_(sites), group_(group), groups_(groups) {
        for (std::size_t i = 0; i < ring.members.size(); ++i) {
            groups_[group[i]].datacentre = sites.datacentre[i];
            if (ring.members[i].capacity != 0) ++groups_[group[i]].size;
        }
    }

    /// Sorts `met`, the members of one data centre that a walk has met so far, so that racks or machines alternate.
    /// Returns only the prefix that cannot change as the walk goes on. `met` must not be empty.
    MemberOrder certain(const MemberOrder& met) const {
        std::vector<std::uint32_t> seen(groups_.size());
        std::vector<std::pair<std::uint32_t, std::size_t>> turns;
        turns.reserve(met.size());
        for (std::size_t place = 0; place < met.size(); ++place) turns.emplace_back(seen[group_[met[place]]]++, place);
        std::uint32_t open_turn = ~std::uint32_t{0};
        const std::uint32_t datacentre = sites_.datacentre[met.front()];
        for (std::size_t i = 0; i < groups_.size() && open_turn != 0; ++i)
            if (groups_[i].datacentre == datacentre && seen[i] < groups_[i].size)
                open_turn = std::min(open_turn, seen[i]);
        std::erase_if(turns, [open_turn](const auto& turn) { return turn.first > open_turn; });
        std::ranges::sort(turns);
        MemberOrder out;
        out.reserve(turns.size());
        for (const auto& [turn, place] : turns) out.push_back(met[place]);
        return out;
    }

private:
    struct Group {
        std::uint32_t datacentre = 0;
        std::uint32_t size = 0;
    };
    const MemberSites& sites_;
    std::span<const std::uint32_t> group_;
    std::vector<Group> groups_;
};

/// Continues `walk` until the first `length` members of each data centre are certain, or all of them if it has fewer.
/// Returns the members of each data centre, with the data centres in the order in which they were met. With `by_racks`,
/// the racks of a data centre take turns; otherwise its members are in clockwise order.
inline std::vector<MemberOrder> walk_datacentres(const Ring& ring, ClockwiseWalk& walk, std::size_t length,
                                                 bool by_racks) {
    const MemberSites sites(ring.members);
    const Turns racks(ring, sites, sites.rack, sites.racks), machines(ring, sites, sites.machine, sites.machines);
    std::vector<std::size_t> able(sites.datacentres);
    for (std::size_t i = 0; i < ring.members.size(); ++i)
        if (ring.members[i].capacity != 0) ++able[sites.datacentre[i]];
    const auto populated = able.size() - static_cast<std::size_t>(std::ranges::count(able, 0u));
    for (std::size_t count = length * populated * 3 / 2;; count *= 2) {
        walk.extend(count);
        std::vector<MemberOrder> out;
        std::vector<std::size_t> place(sites.datacentres, sites.datacentres);
        for (const std::size_t member : walk.met()) {
            std::size_t& at = place[sites.datacentre[member]];
            if (at == sites.datacentres) {
                at = out.size();
                out.emplace_back().reserve(walk.met().size());
            }
            out[at].push_back(member);
        }
        if (out.size() < populated) continue;
        if (by_racks)
            for (MemberOrder& members : out) members = racks.certain(members);
        const auto is_long_enough = [&](const MemberOrder& members) {
            return machines.certain(members).size() >= std::min(length, able[sites.datacentre[members.front()]]);
        };
        if (walk.is_complete() || std::ranges::all_of(out, is_long_enough)) return out;
    }
}

/// Returns a prefix of clockwise() that is long enough for `replicas` replicas and their fallback nodes.
inline MemberOrder short_clockwise(const Ring& ring, Token token, std::uint32_t replicas) {
    ClockwiseWalk walk(ring, token);
    walk.extend(replicas + fallback_nodes);
    if (walk.is_complete()) return walk.met();
    // If no machine occurs twice, the kernel will not reorder these members.
    std::vector<std::uint32_t> machines;
    for (const std::size_t member : walk.met())
        if (ring.members[member].machine != 0) machines.push_back(ring.members[member].machine);
    std::ranges::sort(machines);
    if (std::ranges::adjacent_find(machines) != machines.end())
        walk_datacentres(ring, walk, replicas + fallback_nodes, false);
    return walk.met();
}

}  // namespace ashlar::kit
