#include "ring/machines.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <string>
#include <utility>

#include "kit/short_walk.h"
#include "kit/text.h"
#include "port/machine.h"

namespace ashlar::ring {

ReplicaPlacer::ReplicaPlacer(const Replicator& replicator, const Ring& ring)
    : replicator_(replicator), ring_(ring), index_(ring.members), sites_(ring.members), met_(sites_.machines) {}

void ReplicaPlacer::place(Token token, const Replication& replication, Walk& walk) {
    replicator_.walk(ring_, token, replication, walk);
    if (sites_.machines < ring_.members.size()) separate_machines(walk);
    if (walk.nodes.size() > walk.owners + kit::fallback_nodes) limit_fallback_nodes(walk);
}

void ReplicaPlacer::separate_machines(Walk& walk) {
    struct Listed {
        std::size_t place, member;
        std::uint32_t turn;  ///< The number of earlier nodes in the list that are on the same machine.
    };
    std::vector<std::vector<Listed>> datacentres(sites_.datacentres);
    for (std::size_t place = 0; place < walk.nodes.size(); ++place) {
        const std::size_t member = index_.of(walk.nodes[place]);
        if (member == ring_.members.size()) continue;
        std::vector<Listed>& listed = datacentres[sites_.datacentre[member]];
        listed.reserve(walk.nodes.size());
        listed.push_back({place, member, met_[sites_.machine[member]]++});
    }
    for (const std::vector<Listed>& listed : datacentres) {
        // A counting sort by `turn`: next[t] is the position for the next node whose `turn` is t.
        std::vector<std::size_t> next(listed.size() + 1);
        for (const Listed& node : listed) ++next[node.turn + 1];
        std::partial_sum(next.begin(), next.end(), next.begin());
        for (const Listed& node : listed) {
            walk.nodes[listed[next[node.turn]++].place] = ring_.members[node.member].node;
            met_[sites_.machine[node.member]] = 0;
        }
    }
}

void ReplicaPlacer::limit_fallback_nodes(Walk& walk) const {
    // Nodes that are not members count as one more data centre.
    std::vector<std::size_t> kept(sites_.datacentres + 1);
    std::size_t end = walk.owners;
    for (std::size_t place = walk.owners; place < walk.nodes.size(); ++place) {
        const std::size_t member = index_.of(walk.nodes[place]);
        const std::size_t datacentre = member == ring_.members.size() ? sites_.datacentres : sites_.datacentre[member];
        if (kept[datacentre]++ < kit::fallback_nodes) walk.nodes[end++] = walk.nodes[place];
    }
    walk.nodes.resize(end);
}

MachinesAsRacks::MachinesAsRacks(const PlanRequest& asked) : request_(asked) {
    if (!port::has_machines(asked.members)) return;
    std::map<View, std::set<View>> racks;  // By data centre.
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
            // The machine is cleared, so that ReplicaPlacer does not reorder replicas while this plan is evaluated.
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
