#include "server/planning/imagined_nodes.h"

#include <algorithm>
#include <map>

#include "kit/text.h"

namespace ashlar::server {
namespace {

/// The cluster metadata cannot hold more nodes than this.
constexpr std::uint64_t imagined_max = 1000;

/// Members that can hold data, by data centre and rack.
std::map<std::pair<View, View>, std::vector<const Member*>> racks_of(const Ring& ring) {
    std::map<std::pair<View, View>, std::vector<const Member*>> out;
    for (const Member& member : ring.members)
        if (member.capacity > 0) out[{member.datacentre, member.rack}].push_back(&member);
    return out;
}

}  // namespace

Result<void> imagine(const Ring& ring, std::uint32_t joining, std::uint32_t leaving, balance::RingEdit& edit) {
    auto racks = racks_of(ring);
    std::size_t holders = 0;
    for (const auto& [place, members] : racks) holders += members.size();
    if (leaving >= holders || joining > imagined_max)
        return fail(Code::invalid_request,
                    kit::text("at most ", holders - 1, " of the ", holders, " nodes can be removed, and at most ",
                              imagined_max, " can be added"));
    const auto fewer = [](const auto& a, const auto& b) { return a.second.size() < b.second.size(); };
    for (; leaving > 0; --leaving) {
        std::vector<const Member*>& fullest = std::ranges::max_element(racks, fewer)->second;
        edit.leave.push_back(fullest.back()->node);
        fullest.pop_back();
    }
    std::map<std::pair<View, View>, std::uint32_t> capacities;
    for (const Member& member : ring.members)
        if (member.capacity > 0) capacities.try_emplace({member.datacentre, member.rack}, member.capacity);
    for (std::uint32_t number = 1; number <= joining; ++number) {
        auto& [place, members] = *std::ranges::min_element(racks, fewer);
        edit.join.push_back({NodeId{number}, std::string(place.first), std::string(place.second), capacities[place]});
        members.push_back(nullptr);
    }
    return {};
}

std::string imagined_name(const balance::RingEdit& edit, NodeId node) {
    const bool is_imagined = node.value <= imagined_max && std::ranges::count(edit.join, node, &Member::node) != 0;
    return is_imagined ? kit::text("new", node.value) : std::string();
}

}  // namespace ashlar::server
