#include "server/planning/plan_figures.h"

#include <algorithm>
#include <set>
#include <utility>

#include "kit/clockwise.h"
#include "kit/member_sites.h"
#include "port/machine.h"

namespace ashlar::server {
namespace {

constexpr std::uint64_t million = 1'000'000;

/// Weights tables by their size, or equally if the sizes are unknown.
class Weights {
public:
    Weights(const std::vector<port::Table>& tables, const CopyBytes& copies) : copies_(copies) {
        std::uint64_t all = 0;
        for (const port::Table& table : tables) all += bytes_of(table.id);
        // Scale the weights to 16 bits, so that their sum times DataSpread::whole does not overflow.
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

/// Returns each distinct replication setting, with the total weight of the tables that use it.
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

/// A group of tables that have the same replication before the plan and the same replication after it.
struct Change {
    Replication now, then;
    std::uint64_t weight = 0;
};
std::vector<Change> changes(const balance::PlacedTables& now, const balance::PlacedTables& then,
                            const Weights& weights) {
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

void lower(Survival& least, const Survival& found) {
    least.nodes = std::min(least.nodes, found.nodes);
    least.racks = std::min(least.racks, found.racks);
    if (found.machines) least.machines = std::min(least.machines.value_or(*found.machines), *found.machines);
}

/// Computes how many failures the replicas of each partition tolerate. The console runs this for every partition on the
/// event loop, so the class compares numbers instead of names and does not allocate per partition.
class Losses {
public:
    Losses(const Ring& ring, const std::set<NodeId>& down)
        : ring_(ring), down_(down), index_(ring.members), sites_(ring.members) {}

    /// Returns the number of failures that every partition tolerates while still meeting `need`.
    Survival survived(const ring::PreferenceLists& lists, const Need& need) {
        std::vector<unsigned char> counts(ring_.members.size() + 1);
        for (std::size_t i = 0; i < ring_.members.size(); ++i)
            counts[i] = !down_.contains(ring_.members[i].node) &&
                        (need.datacentre.empty() || ring_.members[i].datacentre == need.datacentre);
        std::uint32_t nodes = ~std::uint32_t{0}, racks = nodes, machines = nodes;
        for (std::size_t at = 0; at < ring_.claims.size(); ++at) {
            owners_.clear();
            for (const NodeId owner : lists.owners(at))
                if (const std::size_t member = index_.of(owner); counts[member] != 0) owners_.push_back(member);
            const auto count = static_cast<std::uint32_t>(owners_.size());
            const std::uint32_t spare = count - std::min(count, need.count);
            nodes = std::min(nodes, spare);
            if (racks != 0) racks = std::min(racks, losable(sites_.rack, spare));
            if (machines != 0) machines = std::min(machines, losable(sites_.machine, spare));
        }
        return {nodes, racks, machines};
    }

private:
    /// Returns how many racks or machines can fail without losing more than `spare` of a partition's replicas. It
    /// assumes the worst case, in which those that hold the most replicas fail first.
    std::uint32_t losable(const std::vector<std::uint32_t>& group, std::uint32_t spare) {
        for (const std::size_t owner : owners_) ++owners_by_group_[group[owner]];
        sizes_.clear();
        for (const std::size_t owner : owners_)
            if (const std::uint32_t size = std::exchange(owners_by_group_[group[owner]], 0)) sizes_.push_back(size);
        if (sizes_.size() == owners_.size()) return spare;
        std::ranges::sort(sizes_, std::greater<>());
        std::uint32_t lost = 0;
        for (; lost < sizes_.size() && sizes_[lost] <= spare; ++lost) spare -= sizes_[lost];
        return lost;
    }

    const Ring& ring_;
    const std::set<NodeId>& down_;
    kit::MemberIndex index_;
    kit::MemberSites sites_;
    std::vector<std::size_t> owners_;
    std::vector<std::uint32_t> owners_by_group_ = std::vector<std::uint32_t>(ring_.members.size());
    std::vector<std::uint32_t> sizes_;
};

}  // namespace

std::uint32_t ppm_of(std::uint64_t spread) {
    return static_cast<std::uint32_t>(spread * million / DataSpread::whole);
}

std::map<NodeId, std::uint32_t> held_shares(const balance::PlacedTables& placed, const DataSpread& spread,
                                            const CopyBytes& copies) {
    const kit::MemberIndex index(placed.ring.members);
    std::vector<std::uint64_t> sums(placed.ring.members.size() + 1);
    const Weights weights(placed.tables, copies);
    for (const auto& [replication, weight] : replications(placed.tables, weights)) {
        const auto lists = placed.lists(replication);
        for (std::size_t at = 0; at < placed.ring.claims.size(); ++at) {
            const std::uint64_t weighed = spread.of(placed.ring.range_of(at)) * weight;
            for (const NodeId owner : lists->owners(at)) sums[index.of(owner)] += weighed;
        }
    }
    std::map<NodeId, std::uint32_t> out;
    for (const Member& member : placed.ring.members) out[member.node] = weights.share(sums[index.of(member.node)]);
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

Survival survival(const balance::PlacedTables& placed, const std::string& datacentre, const std::set<NodeId>& down) {
    Survival least{~std::uint32_t{0}, ~std::uint32_t{0}};
    std::set<std::pair<std::size_t, std::pair<Level, std::uint32_t>>> seen;
    Losses losses(placed.ring, down);
    const auto known = replications(placed.tables, Weights(placed.tables, {}));
    for (const port::Table& table : placed.tables) {
        const auto same = std::ranges::find(known, table.replication, &std::pair<Replication, std::uint64_t>::first);
        for (const Consistency& level : {table.read, table.write}) {
            if (!seen.insert({static_cast<std::size_t>(same - known.begin()), {level.level, level.count}}).second)
                continue;
            const auto needs = placed.replicator.needs(level, placed.ring, table.replication, datacentre);
            if (!needs) continue;
            for (const Need& need : *needs) lower(least, losses.survived(*placed.lists(table.replication), need));
        }
    }
    const auto all = static_cast<std::uint32_t>(placed.ring.members.size());
    if (!port::has_machines(placed.ring.members)) least.machines.reset();
    return {std::min(least.nodes, all), std::min(least.racks, all), least.machines};
}

RingReport figures(const balance::PlacedTables& now, const balance::PlacedTables& then, const std::string& datacentre,
                   const DataSpread& spread, const CopyBytes& copies) {
    RingReport out;
    const Weights weights(then.tables, copies);
    const auto held_now = held_shares(now, spread, copies);
    const auto held_then = held_shares(then, spread, copies);
    // Data moves for each token range of which a node is a replica after the plan but not before.
    std::set<Token> cuts;
    for (const Ring* ring : {&now.ring, &then.ring})
        for (const Claim& claim : ring->claims) cuts.insert(claim.first);
    std::map<NodeId, std::uint64_t> receives, gives;
    for (const Change& change : changes(now, then, weights)) {
        const auto old_lists = now.lists(change.now), new_lists = then.lists(change.then);
        for (auto cut = cuts.begin(); cut != cuts.end(); ++cut) {
            const auto next = std::next(cut);
            const TokenRange tokens{*cut, next == cuts.end() ? ~Token{0} : *next - 1};
            const auto old_owners = old_lists->owners(ring::partition_in(now.ring, tokens.first));
            const auto new_owners = new_lists->owners(ring::partition_in(then.ring, tokens.first));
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
        PlannedNode& planned = out.nodes.emplace_back();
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
    // While partitions move, writes need a quorum of both the old and the new replicas, so the lower tolerance applies.
    out.during = out.before;
    lower(out.during, out.after);
    return out;
}

}  // namespace ashlar::server
