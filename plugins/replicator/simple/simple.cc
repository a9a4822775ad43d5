#include "simple.h"

#include <algorithm>

#include "kit/short_walk.h"
#include "kit/text.h"

namespace ashlar::simple {

namespace {

/// Nodes that can hold data: those with capacity.
std::uint32_t holders(const Ring& ring) {
    return static_cast<std::uint32_t>(
        std::count_if(ring.members.begin(), ring.members.end(), [](const Member& m) { return m.capacity > 0; }));
}

/// Whether every node that can hold data is in this data centre.
bool all_in(const Ring& ring, View datacentre) {
    return std::all_of(ring.members.begin(), ring.members.end(),
                       [&](const Member& m) { return m.capacity == 0 || m.datacentre == datacentre; });
}

std::uint32_t owners_of(const Ring& ring, const Replication& replication) {
    return std::min(replication.replicas, holders(ring));
}

}  // namespace

void Simple::walk(const Ring& ring, Token token, const Replication& replication, PreferenceList& walk) const noexcept {
    walk.nodes.clear();
    for (const std::size_t at : kit::short_clockwise(ring, token, replication.replicas))
        walk.nodes.push_back(ring.members[at].node);
    walk.owners = std::min(replication.replicas, static_cast<std::uint32_t>(walk.nodes.size()));
}

Result<std::vector<Need>> Simple::needs(const Consistency& consistency, const Ring& ring,
                                        const Replication& replication, View datacentre) const noexcept {
    const std::uint32_t of = owners_of(ring, replication);
    if (of == 0) return fail(Code::unavailable, "no node in the ring has a capacity above 0");
    const bool local = consistency.level == Level::local_one || consistency.level == Level::local_quorum;
    if (local && !all_in(ring, datacentre))
        return fail(
            Code::invalid_request,
            kit::text("local consistency levels use the replicas in the coordinator's data centre, '", datacentre,
                      "', but the replicator simple ignores data centres and this ring has nodes in others: use one, "
                      "two, three, quorum or all, or switch to datacentre_aware"));
    Need need{"", 0, of, false};
    switch (consistency.level) {
        case Level::count:
            need.count = consistency.count;
            break;
        case Level::any:
            need.hints_count = true;
            [[fallthrough]];
        case Level::one:
        case Level::local_one:
            need.count = 1;
            break;
        case Level::two:
            need.count = 2;
            break;
        case Level::three:
            need.count = 3;
            break;
        case Level::quorum:
        case Level::local_quorum:
            need.count = of / 2 + 1;
            break;
        case Level::all:
            need.count = of;
            break;
        case Level::each_quorum:
            return fail(Code::invalid_request,
                        "each_quorum requires two or more data centres and the replicator datacentre_aware, but this "
                        "cluster uses simple: use quorum or all");
        default:
            return fail(Code::invalid_request, kit::text("the replicator simple does not support consistency level ",
                                                         static_cast<unsigned>(consistency.level)));
    }
    if (need.count == 0)
        return fail(Code::invalid_request, "a consistency level of 0 replicas is not allowed: request 1 or more");
    if (need.count > of)
        return fail(Code::invalid_request,
                    kit::text(need.count, " replicas were requested, but the key has ", of, ": request 1 to ", of));
    return std::vector<Need>{need};
}

Result<void> Simple::check(const Replication& replication) const noexcept {
    if (!replication.per_datacentre.empty())
        return fail(
            Code::invalid_request,
            "the replicator simple takes a single replica count; counts per data centre require datacentre_aware");
    if (replication.replicas == 0 || replication.replicas > replicas_max)
        return fail(Code::invalid_request,
                    kit::text("replicas must be from 1 to ", replicas_max, ", not ", replication.replicas));
    return {};
}

}  // namespace ashlar::simple
