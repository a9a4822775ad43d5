#include "consensus/founders.h"

#include <algorithm>
#include <map>
#include <string_view>

#include "consensus/acceptor.h"
#include "kit/hash.h"
#include "port/machine.h"

namespace ashlar::consensus {
namespace {

using Entries = std::vector<const wire::RosterEntry*>;

std::string listed(const std::vector<std::string>& all) {
    return first_names(all, [](const std::string& name) { return name; });
}

std::string listed(const Entries& all) {
    return first_names(all, [](const wire::RosterEntry* entry) { return called(*entry); });
}

bool counts(const PeerView& seen) {
    return seen.state != PeerState::down && seen.entry->epoch.value == 0 && seen.entry->join == wire::JoinMode::unset;
}

/// Describes the nodes that have a different cluster.initial_size.
std::vector<std::string> at_odds(const std::vector<PeerView>& sightings, std::uint32_t expect) {
    std::vector<std::string> out;
    for (const PeerView& seen : sightings) {
        const std::uint32_t said = seen.entry->expect;
        if (counts(seen) && said != 0 && said != expect)
            out.push_back(kit::text(called(*seen.entry), " expects ", said, out.empty() ? " nodes" : ""));
    }
    return out;
}

/// Describes the nodes that share a name. Names must be unique, because a node that returns with an empty disk is
/// recognised by its name alone (node_replacement.h).
std::string namesakes(const std::vector<PeerView>& sightings) {
    std::vector<std::uint64_t> hashes;
    for (const PeerView& seen : sightings)
        if (counts(seen)) hashes.push_back(kit::hash64(seen.entry->name));
    std::ranges::sort(hashes);
    if (std::ranges::adjacent_find(hashes) == hashes.end()) return {};
    std::map<std::string_view, Entries> bearers;
    for (const PeerView& seen : sightings)
        if (counts(seen)) bearers[seen.entry->name].push_back(seen.entry);
    const auto located = [](const wire::RosterEntry* entry) {
        return kit::text(kit::hex16(entry->node.value), " at ", entry->background_at);
    };
    std::string out;
    for (const auto& [name, nodes] : bearers)
        if (nodes.size() > 1)
            out += kit::text(out.empty() ? "" : "; ", nodes.size(), " nodes are named ", name, " (",
                             first_names(nodes, located), ")");
    return out;
}

}  // namespace

Founders find_founders(const std::vector<PeerView>& sightings, std::uint32_t expect) {
    Founders out;
    std::vector<NodeId> ids;
    Entries entries, apart;
    bool all_well = true;
    for (const PeerView& seen : sightings) {
        if (seen.state == PeerState::down) continue;
        const wire::RosterEntry& entry = *seen.entry;
        if (entry.epoch.value != 0) {
            if (out.formed.value == 0) out.formed = entry.node;
            continue;
        }
        if (entry.join != wire::JoinMode::unset) continue;  // The node only joins existing clusters.
        ids.push_back(entry.node);
        entries.push_back(&entry);
        // A slow node votes like any other.
        all_well = all_well && seen.state <= PeerState::slow && !entry.stopping;
    }
    out.mark = voters_hash(0, ids);
    // A single-node cluster is formed at the node's first start (kernel/core/node), and must not be formed again here.
    out.complete = expect > 1 && ids.size() == expect && out.formed.value == 0;
    for (const wire::RosterEntry* entry : entries) {
        if (entry->known != out.mark) apart.push_back(entry);
        if (!out.complete) continue;
        out.founders.push_back(port::member_of(*entry));
        out.machines.push_back(entry->machine);
    }
    out.apart = listed(apart);
    if (out.formed.value != 0) return out;
    const std::vector<std::string> odd = at_odds(sightings, expect);
    const std::string shared = namesakes(sightings);
    out.ready = out.complete && all_well && apart.empty() && odd.empty() && shared.empty();
    if (!odd.empty()) {
        out.problem = kit::text(
            "cannot form the cluster: ", listed(odd), ", but this node expects ", expect,
            ". Set cluster.initial_size to the same value on every node, and restart the nodes that you change");
    } else if (!shared.empty()) {
        out.problem = kit::text("cannot form the cluster: ", shared,
                                ". Give each node a unique node.name, and restart the nodes that you change");
    } else if (expect > 1 && ids.size() > expect) {
        out.problem = kit::text("cannot form the cluster: cluster.initial_size is ", expect, ", but ", ids.size(),
                                " new nodes are up: ", listed(entries),
                                ". Stop the nodes that do not belong to the cluster, or set cluster.initial_size to "
                                "the number of nodes on all of them");
    }
    return out;
}

}  // namespace ashlar::consensus
