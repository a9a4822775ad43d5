#include "ring/machines.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "kit/text.h"
#include "port/machine.h"

namespace ashlar::ring {

void place_replicas(const Replicator& replicator, const Ring& ring, Token token, const Replication& replication,
                    Walk& walk) {
    replicator.walk(ring, token, replication, walk);
    if (!port::has_machines(ring.members)) return;
    struct Centre {
        std::vector<std::size_t> places;                      ///< in the list
        std::vector<std::pair<std::uint32_t, NodeId>> nodes;  ///< each with how many of its machine come before it
        std::map<std::uint32_t, std::uint32_t> met;           ///< by machine
    };
    std::map<View, Centre> centres;
    for (std::size_t place = 0; place < walk.nodes.size(); ++place) {
        const Member* member = ring.member(walk.nodes[place]);
        if (member == nullptr) continue;
        Centre& centre = centres[member->datacentre];
        centre.places.push_back(place);
        centre.nodes.emplace_back(member->machine == 0 ? 0 : centre.met[member->machine]++, member->node);
    }
    for (auto& [name, centre] : centres) {
        std::ranges::stable_sort(centre.nodes, {}, &std::pair<std::uint32_t, NodeId>::first);
        for (std::size_t i = 0; i < centre.places.size(); ++i) walk.nodes[centre.places[i]] = centre.nodes[i].second;
    }
}

MachinesAsRacks::MachinesAsRacks(const PlanRequest& asked) : request_(asked) {
    if (!port::has_machines(asked.members)) return;
    std::map<View, std::set<View>> racks;  // by data centre
    std::set<View> with_machines;
    for (const Member& member : asked.members) {
        if (member.capacity > 0) racks[member.datacentre].insert(member.rack);
        if (member.machine != 0) with_machines.insert(member.datacentre);
    }
    const auto rename = [&](std::vector<Member>& members) {
        for (Member& member : members) {
            const auto there = racks.find(member.datacentre);
            if (there == racks.end() || there->second.size() > 1 || !with_machines.contains(member.datacentre))
                continue;
            // Without its machine, so that what is measured of such a ring shows how the claims alone would do.
            const std::uint32_t machine = std::exchange(member.machine, 0);
            member.rack = machine != 0 ? kit::text("machine ", machine) : kit::text("node ", member.node.value);
        }
    };
    members_.assign(asked.members.begin(), asked.members.end());
    rename(members_);
    request_.members = members_;
    if (asked.current == nullptr) return;
    current_ = *asked.current;
    rename(current_.members);
    request_.current = &current_;
}

}  // namespace ashlar::ring
