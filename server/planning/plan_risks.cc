#include "server/planning/plan_risks.h"

#include <algorithm>
#include <set>

#include "kit/joined.h"
#include "kit/text.h"

namespace ashlar::server {
namespace {

constexpr std::uint64_t full_percent = 80;

Error risk(std::string what, const char* name) {
    return fail(Code::invalid_request, kit::text(what, ". To proceed anyway, add --allow ", name));
}

std::size_t holders_in(const Ring& ring, View datacentre) {
    return static_cast<std::size_t>(std::ranges::count_if(ring.members, [&](const Member& member) {
        return member.capacity > 0 && (datacentre.empty() || member.datacentre == datacentre);
    }));
}

Result<void> check_nodes(const Ring& now, const balance::PlacedTables& then) {
    for (const port::Table& table : then.tables) {
        const std::size_t nodes = holders_in(then.ring, {});
        if (nodes >= holders_in(now, {})) return {};
        if (table.replication.per_datacentre.empty() && nodes < table.replication.replicas)
            return risk(kit::text("table '", table.name, "' has ", table.replication.replicas, " replicas, but only ",
                                  nodes, nodes == 1 ? " node" : " nodes", " would remain"),
                        "few-nodes");
    }
    return {};
}

Result<void> check_datacentres(const Ring& now, const balance::PlacedTables& then) {
    for (const Member& member : now.members) {
        const std::size_t nodes = holders_in(now, member.datacentre);
        if (nodes == 0 || holders_in(then.ring, member.datacentre) != 0) continue;
        return risk(kit::text("data centre '", member.datacentre, "' would have no nodes left (currently ", nodes,
                              "), so requests at local consistency levels would fail there"),
                    "empty-datacentre");
    }
    return {};
}

Result<void> check_named_datacentres(const Ring& now, const balance::PlacedTables& then) {
    for (const port::Table& table : then.tables) {
        for (const auto& [datacentre, replicas] : table.replication.per_datacentre) {
            const std::size_t nodes = holders_in(then.ring, datacentre);
            if (nodes < replicas && nodes < holders_in(now, datacentre))
                return risk(kit::text("table '", table.name, "' has ", replicas, " replicas in data centre '",
                                      datacentre, "', but only ", nodes, nodes == 1 ? " node" : " nodes",
                                      " would remain there (`ashlar table alter` changes the number of replicas)"),
                            "few-nodes");
        }
    }
    return {};
}

/// Returns the share of the ring whose keys have several replicas that are all in one rack, and sets `rack` to such a
/// rack.
std::uint64_t in_one_rack(const balance::PlacedTables& placed, const Replication& replication, View& rack) {
    const Ring& ring = placed.ring;
    std::uint64_t tokens = 0;
    const auto lists = placed.lists(replication);
    for (std::size_t at = 0; at < ring.claims.size(); ++at) {
        const TokenRange range = ring.range_of(at);
        std::set<std::pair<View, View>> used;
        for (const NodeId owner : lists->owners(at)) {
            const Member* member = ring.member(owner);
            used.emplace(member->datacentre, member->rack);
        }
        if (lists->owners(at).size() < 2 || used.size() != 1) continue;
        rack = used.begin()->second;
        tokens += DataSpread().of(range);
    }
    return tokens;
}

Result<void> check_racks(const balance::PlacedTables& now, const balance::PlacedTables& then) {
    std::set<std::pair<View, View>> racks;
    for (const Member& member : then.ring.members)
        if (member.capacity > 0) racks.emplace(member.datacentre, member.rack);
    if (racks.size() < 2) return {};
    std::vector<Replication> judged;  // Check each replication setting once, however many tables use it.
    for (const port::Table& table : then.tables) {
        if (std::ranges::find(judged, table.replication) != judged.end()) continue;
        judged.push_back(table.replication);
        View rack, unused;
        const std::uint64_t tokens = in_one_rack(then, table.replication, rack);
        if (tokens != 0 && tokens > in_one_rack(now, table.replication, unused))
            return risk(kit::text("some keys of table '", table.name, "' would have all their replicas in rack ", rack,
                                  ", although there are ", racks.size(), " racks"),
                        "one-rack");
    }
    return {};
}

Result<void> check_disks(const RingReport& report) {
    for (const PlannedNode& node : report.nodes) {
        if (node.receives_bytes == 0 || node.disk_bytes == 0) continue;
        const std::uint64_t percent = node.disk_used_then * 100 / node.disk_bytes;
        if (percent > full_percent)
            return risk(kit::text("the disk of ", node.name, " would be ", percent,
                                  "% full during rebalancing: it would receive ", node.receives_bytes / 1'000'000,
                                  " MB and has a capacity of ", node.disk_bytes / 1'000'000, " MB"),
                        "full-disk");
    }
    return {};
}

}  // namespace

std::string shares_text(const std::vector<LostKeys>& lost) {
    std::string keys;
    for (const LostKeys& one : lost) {
        const std::uint32_t tenths = std::max((one.ppm + 500) / 1000, 1u);
        keys += kit::text(keys.empty() ? "" : ", ", tenths / 10, ".", tenths % 10, "% of table '", one.table, "'");
    }
    return keys;
}

Result<void> check_risks(const RingReport& report, const balance::PlacedTables& now, const balance::PlacedTables& then,
                         const std::vector<std::string>& allowed) {
    const auto is_allowed = [&allowed](const char* name) { return std::ranges::count(allowed, name) != 0; };
    if (!is_allowed("few-nodes"))
        if (auto safe = check_nodes(now.ring, then); !safe) return safe;
    if (!is_allowed("empty-datacentre"))
        if (auto safe = check_datacentres(now.ring, then); !safe) return safe;
    if (!is_allowed("few-nodes") && !is_allowed("empty-datacentre"))
        if (auto safe = check_named_datacentres(now.ring, then); !safe) return safe;
    if (!is_allowed("one-rack"))
        if (auto safe = check_racks(now, then); !safe) return safe;
    return is_allowed("full-disk") ? Result<void>() : check_disks(report);
}

std::vector<std::string> new_datacentre_warnings(const Ring& now, const Ring& then) {
    std::set<std::string> known, added;
    for (const Member& member : now.members) known.insert(member.datacentre);
    for (const Member& member : then.members)
        if (!known.contains(member.datacentre)) added.insert(member.datacentre);
    std::vector<std::string> out;
    for (const std::string& datacentre : added)
        out.push_back(kit::text("this plan creates the data centre '", datacentre, "' (the cluster has ",
                                kit::joined(std::vector(known.begin(), known.end())),
                                "). If that is a mistake, correct node.datacentre on the new nodes or the name in "
                                "--datacentre, and plan again"));
    return out;
}

std::set<NodeId> nodes_needed(const balance::PlacedTables& now, const balance::PlacedTables& then) {
    std::set<NodeId> out;
    for (const Member& member : now.ring.members)
        if (then.ring.member(member.node) == nullptr) out.insert(member.node);
    std::set<std::pair<const ring::PreferenceLists*, const ring::PreferenceLists*>> lists;
    for (std::size_t at = 0; at < now.tables.size(); ++at)
        lists.emplace(now.lists(now.tables[at].replication).get(), then.lists(then.tables[at].replication).get());
    for (const Ring* cut_by : {&now.ring, &then.ring}) {
        for (const Claim& claim : cut_by->claims) {
            const std::size_t before = ring::partition_in(now.ring, claim.first);
            const std::size_t after = ring::partition_in(then.ring, claim.first);
            const auto stays = [&](const auto& both) {
                return std::ranges::is_permutation(both.first->owners(before), both.second->owners(after));
            };
            if (std::ranges::all_of(lists, stays)) continue;
            for (const auto& [old_lists, new_lists] : lists)
                for (const auto owners : {old_lists->owners(before), new_lists->owners(after)})
                    out.insert(owners.begin(), owners.end());
        }
    }
    return out;
}

Result<void> check_loss(const std::vector<LostKeys>& lost, const std::string& dead,
                        const std::vector<std::string>& allowed) {
    if (lost.empty() || std::ranges::count(allowed, "data-loss") != 0) return {};
    return risk(
        kit::text("the keys that are stored only on ", dead, " would be lost: ", shares_text(lost),
                  ". Restart any of these nodes that still has its data directory, or restore a backup afterwards"),
        "data-loss");
}

Result<void> check_last_writes(const std::vector<LostKeys>& lost, const std::string& dead,
                               const std::vector<std::string>& allowed) {
    if (lost.empty() || std::ranges::count(allowed, "lost-writes") != 0) return {};
    return risk(kit::text("without ", dead, ", a majority of the replicas is gone for ", shares_text(lost),
                          ". The latest writes to these keys may be lost, so two conflicting conditional writes could "
                          "both succeed. Restart any of these nodes that still has its data directory"),
                "lost-writes");
}

}  // namespace ashlar::server
