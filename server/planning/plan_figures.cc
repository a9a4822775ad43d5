#include "server/planning/plan_figures.h"

#include <algorithm>
#include <set>

#include "port/machine.h"
#include "ring/machines.h"

namespace ashlar::balance {
namespace {

constexpr std::uint64_t million = 1'000'000;

/// How much each table counts in shares: as its data, or one as the other.
class Weights {
public:
    Weights(const std::vector<port::Table>& tables, const CopyBytes& copies) : copies_(copies) {
        std::uint64_t all = 0;
        for (const port::Table& table : tables) all += bytes_of(table.id);
        // Sums of 16 bits times DataSpread::whole fit.
        unit_ = all / 65'536 + 1;
        known_ = all != 0;
        for (const port::Table& table : tables) sum_ += of(table.id);
    }
    std::uint64_t of(TableId table) const { return known_ ? bytes_of(table) / unit_ : 1; }
    std::uint32_t share(std::uint64_t weighed) const { return ppm_of(weighed / std::max<std::uint64_t>(sum_, 1)); }

private:
    std::uint64_t bytes_of(TableId table) const {
        const auto at = copies_.find(table);
        return at == copies_.end() ? 0 : at->second;
    }
    const CopyBytes& copies_;
    std::uint64_t unit_ = 1, sum_ = 0;
    bool known_ = false;
};

/// Distinct replications, and what the tables with each weigh.
std::vector<std::pair<Replication, std::uint64_t>> replications(const std::vector<port::Table>& tables,
                                                                const Weights& weights) {
    std::vector<std::pair<Replication, std::uint64_t>> out;
    for (const port::Table& table : tables) {
        const auto same = std::ranges::find(out, table.replication, &std::pair<Replication, std::uint64_t>::first);
        same == out.end() ? void(out.emplace_back(table.replication, weights.of(table.id)))
                          : void(same->second += weights.of(table.id));
    }
    return out;
}

/// Tables whose owners change alike: how many replicas of a key there are now and then.
struct Change {
    Replication now, then;
    std::uint64_t weight = 0;
};
std::vector<Change> changes(const PlacedTables& now, const PlacedTables& then, const Weights& weights) {
    std::vector<Change> out;
    for (const port::Table& table : then.tables) {
        const auto before = std::ranges::find(now.tables, table.id, &port::Table::id);
        if (before == now.tables.end()) continue;
        const auto same = std::ranges::find_if(out, [&](const Change& change) {
            return change.now == before->replication && change.then == table.replication;
        });
        Change& change =
            same != out.end() ? *same : out.emplace_back(Change{before->replication, table.replication, 0});
        change.weight += weights.of(table.id);
    }
    return out;
}

std::vector<NodeId> owners(const Walk& walk) {
    return {walk.nodes.begin(), walk.nodes.begin() + static_cast<std::ptrdiff_t>(walk.owners)};
}

/// How many of the groups with most owners must go until fewer than `needed` are left; so many less one may.
std::uint32_t losable(std::vector<std::uint32_t> groups, std::uint32_t needed) {
    std::ranges::sort(groups, std::greater<>());
    std::uint32_t left = 0;
    for (const std::uint32_t count : groups) left += count;
    std::uint32_t lost = 0;
    for (const std::uint32_t count : groups) {
        if (left < needed + count) return lost;
        left -= count;
        ++lost;
    }
    return lost;
}

void lower(port::Survival& least, const port::Survival& found) {
    least.nodes = std::min(least.nodes, found.nodes);
    least.racks = std::min(least.racks, found.racks);
    if (found.machines) least.machines = std::min(least.machines.value_or(*found.machines), *found.machines);
}

/// Of one preference list at one level: the least over the groups that must answer.
port::Survival survival_of(const std::vector<NodeId>& owners, const Ring& ring, const std::vector<Need>& needs,
                           const std::set<NodeId>& down) {
    port::Survival out{~std::uint32_t{0}, ~std::uint32_t{0}};
    for (const Need& need : needs) {
        std::map<std::pair<std::string, std::string>, std::uint32_t> racks;
        std::map<std::pair<std::uint32_t, NodeId>, std::uint32_t> machines;
        std::uint32_t count = 0;
        for (const NodeId owner : owners) {
            const Member* member = ring.member(owner);
            if (member == nullptr || down.contains(owner)) continue;
            if (!need.datacentre.empty() && member->datacentre != need.datacentre) continue;
            ++racks[{member->datacentre, member->rack}];
            ++machines[port::machine_key(*member)];
            ++count;
        }
        std::vector<std::uint32_t> by_rack, by_machine;
        for (const auto& [rack, owned] : racks) by_rack.push_back(owned);
        for (const auto& [machine, owned] : machines) by_machine.push_back(owned);
        lower(out, {losable(std::vector<std::uint32_t>(count, 1), need.count), losable(by_rack, need.count),
                    losable(by_machine, need.count)});
    }
    return out;
}

}  // namespace

std::uint32_t ppm_of(std::uint64_t spread) {
    return static_cast<std::uint32_t>(spread * million / DataSpread::whole);
}

std::map<NodeId, std::uint32_t> held_shares(const PlacedTables& placed, const DataSpread& spread,
                                            const CopyBytes& copies) {
    std::map<NodeId, std::uint64_t> sums;
    const Weights weights(placed.tables, copies);
    for (const auto& [replication, weight] : replications(placed.tables, weights)) {
        Walk walk;
        for (std::size_t at = 0; at < placed.ring.claims.size(); ++at) {
            const TokenRange tokens = placed.ring.range_of(at);
            ring::place_replicas(placed.replicator, placed.ring, tokens.first, replication, walk);
            for (const NodeId owner : owners(walk)) sums[owner] += spread.of(tokens) * weight;
        }
    }
    std::map<NodeId, std::uint32_t> out;
    for (const Member& member : placed.ring.members) out[member.node] = weights.share(sums[member.node]);
    return out;
}

std::uint32_t busiest(const Ring& ring, const std::map<NodeId, std::uint32_t>& held) {
    std::uint64_t capacity = 0, sum = 0;
    for (const Member& member : ring.members) capacity += member.capacity;
    for (const auto& [node, share] : held) sum += share;
    std::uint64_t most = 0;
    for (const Member& member : ring.members) {
        const auto found = held.find(member.node);
        if (member.capacity == 0 || found == held.end() || sum == 0) continue;
        most = std::max(most, std::uint64_t{found->second} * 1000 * capacity / (sum * member.capacity));
    }
    return static_cast<std::uint32_t>(most);
}

port::Survival survival(const PlacedTables& placed, const std::string& datacentre, const std::set<NodeId>& down) {
    port::Survival least{~std::uint32_t{0}, ~std::uint32_t{0}};
    std::set<std::pair<std::size_t, std::pair<Level, std::uint32_t>>> seen;
    const auto known = replications(placed.tables, Weights(placed.tables, {}));
    for (const port::Table& table : placed.tables) {
        const auto same = std::ranges::find(known, table.replication, &std::pair<Replication, std::uint64_t>::first);
        for (const Consistency& level : {table.read, table.write}) {
            if (!seen.insert({static_cast<std::size_t>(same - known.begin()), {level.level, level.count}}).second)
                continue;
            const auto needs = placed.replicator.needs(level, placed.ring, table.replication, datacentre);
            if (!needs) continue;
            Walk walk;
            for (const Claim& claim : placed.ring.claims) {
                ring::place_replicas(placed.replicator, placed.ring, claim.first, table.replication, walk);
                lower(least, survival_of(owners(walk), placed.ring, *needs, down));
            }
        }
    }
    const auto all = static_cast<std::uint32_t>(placed.ring.members.size());
    if (!port::has_machines(placed.ring.members)) least.machines.reset();
    return {std::min(least.nodes, all), std::min(least.racks, all), least.machines};
}

port::RingReport figures(const PlacedTables& now, const PlacedTables& then, const std::string& datacentre,
                         const DataSpread& spread, const CopyBytes& copies) {
    port::RingReport out;
    const Weights weights(then.tables, copies);
    const auto held_now = held_shares(now, spread, copies);
    const auto held_then = held_shares(then, spread, copies);
    // What really moves: tokens that a node owns then and does not own now.
    std::set<Token> cuts;
    for (const Ring* ring : {&now.ring, &then.ring})
        for (const Claim& claim : ring->claims) cuts.insert(claim.first);
    std::map<NodeId, std::uint64_t> receives, gives;
    for (const Change& change : changes(now, then, weights)) {
        Walk old_walk, new_walk;
        for (auto cut = cuts.begin(); cut != cuts.end(); ++cut) {
            const auto next = std::next(cut);
            const TokenRange tokens{*cut, next == cuts.end() ? ~Token{0} : *next - 1};
            ring::place_replicas(now.replicator, now.ring, tokens.first, change.now, old_walk);
            ring::place_replicas(then.replicator, then.ring, tokens.first, change.then, new_walk);
            const std::vector<NodeId> old_owners = owners(old_walk), new_owners = owners(new_walk);
            const std::uint64_t weighed = spread.of(tokens) * change.weight;
            for (const NodeId node : new_owners)
                if (std::ranges::count(old_owners, node) == 0) receives[node] += weighed;
            for (const NodeId node : old_owners)
                if (std::ranges::count(new_owners, node) == 0) gives[node] += weighed;
        }
    }
    std::uint64_t moved = 0, least = 0;
    std::set<NodeId> nodes;
    for (const auto* held : {&held_now, &held_then})
        for (const auto& [node, share] : *held) nodes.insert(node);
    for (const NodeId node : nodes) {
        port::PlannedNode& planned = out.nodes.emplace_back();
        const Member* member = then.ring.member(node) != nullptr ? then.ring.member(node) : now.ring.member(node);
        planned.node = node;
        planned.datacentre = member->datacentre;
        planned.rack = member->rack;
        planned.held_now = held_now.contains(node) ? held_now.at(node) : 0;
        planned.held_then = held_then.contains(node) ? held_then.at(node) : 0;
        planned.receives = weights.share(receives[node]);
        planned.gives = weights.share(gives[node]);
        moved += planned.receives;
        if (planned.held_then > planned.held_now) least += planned.held_then - planned.held_now;
    }
    out.moved_milli = least == 0 ? 1000 : static_cast<std::uint32_t>(moved * 1000 / least);
    out.busiest_now = busiest(now.ring, held_now);
    out.busiest_then = busiest(then.ring, held_then);
    out.before = survival(now, datacentre);
    out.after = survival(then, datacentre);
    // Writes of a partition that moves need both quorums, for seconds.
    out.during = out.before;
    lower(out.during, out.after);
    return out;
}

}  // namespace ashlar::balance
