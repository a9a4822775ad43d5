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

/// Orders the members of a data centre round-robin by rack or by machine: the first member of each, then the second of
/// each, and so on. Members that cannot hold data are ignored.
class Turns {
public:
    /// `group` gives each member's rack number or machine number, and `groups` is how many racks or machines there are.
    Turns(const Ring& ring, const MemberSites& sites, std::span<const std::uint32_t> group, std::uint32_t groups)
        : sites_(sites), group_(group), groups_(groups) {
        for (std::size_t i = 0; i < ring.members.size(); ++i) {
            groups_[group[i]].datacentre = sites.datacentre[i];
            if (ring.members[i].capacity != 0) ++groups_[group[i]].size;
        }
    }

    /// Sorts `met`, the members of one data centre that the walk around the ring has visited so far, round-robin by
    /// rack or machine. Returns only the prefix that further members cannot change. `met` must not be empty.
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

/// Continues `walk` until further members could no longer change the first `length` members of any data centre. Returns
/// one list of members for each data centre, in the order in which the walk reached the data centres. With `by_racks`,
/// each list is ordered round-robin by rack, and otherwise clockwise.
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
    // The kernel reorders the list if two members share a machine. Only in that case must the walk go further.
    std::vector<std::uint32_t> machines;
    for (const std::size_t member : walk.met())
        if (ring.members[member].machine != 0) machines.push_back(ring.members[member].machine);
    std::ranges::sort(machines);
    if (std::ranges::adjacent_find(machines) != machines.end())
        walk_datacentres(ring, walk, replicas + fallback_nodes, false);
    return walk.met();
}

}  // namespace ashlar::kit
