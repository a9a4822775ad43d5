#include "ring/placement.h"

#include <algorithm>

#include "kit/invariant.h"

namespace ashlar::ring {
namespace {

constexpr TokenRange not_known{1, 0};

bool owns(std::span<const NodeId> owners, NodeId node) {
    return std::ranges::find(owners, node) != owners.end();
}

void add_once(std::vector<NodeId>& nodes, NodeId node) {
    if (std::ranges::find(nodes, node) == nodes.end()) nodes.push_back(node);
}

}  // namespace

Placement::Placement(std::shared_ptr<const Ring> ring, const Replicator& replicator, Replication replication, Seat seat)
    : Placement(std::make_shared<const Topology>(std::move(ring)), replicator, {std::move(replication)},
                std::move(seat)) {}

Placement::Placement(std::shared_ptr<const Topology> topology, const Replicators& replicators,
                     std::vector<Replication> replications, Seat seat)
    : topology_(std::move(topology)), seat_(std::move(seat)) {
    for (std::size_t i = 0; i < topology_->layouts().size(); ++i) {
        const auto& ring = topology_->layouts()[i];
        auto lists = replicators.lists(topology_->replicator(i), ring, replications[i]);
        // A node that was listed twice would count twice towards a quorum.
        kit::invariant(lists->has_distinct_owners(), "the replicas of a key are distinct nodes");
        kit::invariant(lists->are_owners_members(), "every replica of a key is a member of its ring");
        layouts_.push_back(Layout{ring, &replicators.of(topology_->replicator(i)), std::move(lists), {}, {}});
    }
}

std::size_t Placement::Layout::partition_of(Token token) {
    if (!partition || token != latest) {
        latest = token;
        partition = partition_in(*ring, token);
    }
    return *partition;
}

const Walk& Placement::walk_in(std::size_t at, Token token) {
    Layout& layout = layouts_[at];
    const std::size_t partition = layout.partition_of(token);
    if (layout.walks.empty()) layout.walks.resize(layout.lists->distinct());
    std::unique_ptr<const Walk>& known = layout.walks[layout.lists->number(partition)];
    if (known == nullptr) known = std::make_unique<const Walk>(layout.lists->walk(partition));
    return *known;
}

std::span<const NodeId> Placement::owners_in(std::size_t at, Token token) {
    return layouts_[at].lists->owners(layouts_[at].partition_of(token));
}

std::span<const NodeId> Placement::owners(Token token) {
    return owners_in(topology_->read_layout(topology_->span_of(token)), token);
}

std::vector<std::uint32_t> Placement::partitions_of(NodeId node) const {
    std::vector<std::uint32_t> out;
    const Ring& ring = this->ring();
    for (const Layout& layout : layouts_) {
        for (const std::uint32_t partition : layout.lists->owned_by(node)) {
            const TokenRange tokens = layout.ring->range_of(partition);
            for (std::size_t at = partition_in(ring, tokens.first);
                 at < ring.claims.size() && ring.claims[at].first <= tokens.last; ++at)
                out.push_back(static_cast<std::uint32_t>(at));
        }
    }
    std::ranges::sort(out);
    out.erase(std::unique(out.begin(), out.end()), out.end());
    return out;
}

const Walk& Placement::walk(Token token) {
    return walk_in(topology_->read_layout(topology_->span_of(token)), token);
}

const Walk& Placement::writers(Token token) {
    const port::RingSpan& span = topology_->span_of(token);
    if (!is_joint(span)) return walk_in(span.layout, token);
    const Ring& ring = this->ring();
    Walk& both = joint_[ring.claims[ring.partition_of(token)].first];
    if (!both.nodes.empty()) return both;
    const Walk& first = walk(token);
    const Walk& second =
        walk_in(topology_->read_layout(span) == span.layout ? topology_->next_layout(span) : span.layout, token);
    for (const Walk* side : {&first, &second})
        for (std::uint32_t i = 0; i < side->owners; ++i) add_once(both.nodes, side->nodes[i]);
    both.owners = static_cast<std::uint32_t>(both.nodes.size());
    for (const Walk* side : {&first, &second})
        for (const NodeId node : side->nodes) add_once(both.nodes, node);
    return both;
}

Sides Placement::sides(Token token, NodeId owner) {
    const port::RingSpan& span = topology_->span_of(token);
    if (!is_joint(span)) return both_sides;
    const bool present = owns(owners_in(span.layout, token), owner);
    const bool wanted = owns(owners_in(topology_->next_layout(span), token), owner);
    return static_cast<Sides>((present ? present_side : 0) | (wanted ? wanted_side : 0));
}

std::vector<NodeId> Placement::holders(Token token, bool with_next) {
    const std::span<const NodeId> present = owners(token);
    std::vector<NodeId> out(present.begin(), present.end());
    if (!topology_->moves()) return out;
    const port::RingSpan& span = topology_->span_of(token);
    const port::RingMove& move = topology_->move();
    if (is_joint(span) || with_next || !move.paused) {
        for (const std::size_t layout : {std::size_t{span.layout}, topology_->next_layout(span)})
            for (const NodeId owner : owners_in(layout, token)) add_once(out, owner);
    }
    std::erase_if(out, [&move](NodeId node) { return std::ranges::binary_search(move.dead, node); });
    // If every current replica was force-removed, the future replicas are returned even while rebalancing is paused.
    return out.empty() && !with_next ? holders(token, true) : out;
}

bool Placement::has_living_owner(std::size_t layout, Token token) {
    return std::ranges::any_of(owners_in(layout, token), [this](NodeId node) {
        return !std::ranges::binary_search(topology_->move().dead, node);
    });
}

bool Placement::moves(Token token) {
    return !std::ranges::is_permutation(owners_in(topology_->span_of(token).layout, token),
                                        owners_in(layouts_.size() - 1, token));
}

const TokenRange& Placement::run(Token token) {
    const Ring& ring = this->ring();
    if (runs_.empty()) runs_.assign(ring.claims.size(), not_known);
    const std::size_t at = ring.partition_of(token);
    if (runs_[at] == not_known) {
        std::size_t first = at;
        std::size_t end = at + 1;
        while (first > 0 && same_owners(at, first - 1)) --first;
        while (end < runs_.size() && same_owners(at, end)) ++end;
        const TokenRange run{ring.range_of(first).first, ring.range_of(end - 1).last};
        std::fill(runs_.begin() + static_cast<std::ptrdiff_t>(first), runs_.begin() + static_cast<std::ptrdiff_t>(end),
                  run);
    }
    return runs_[at];
}

/// Whether two partitions have the same replicas, in any order.
bool Placement::same_owners(std::size_t a, std::size_t b) {
    const Token first = ring().claims[a].first;
    const Token second = ring().claims[b].first;
    const port::RingSpan& one_span = topology_->span_of(first);
    const port::RingSpan& other_span = topology_->span_of(second);
    if (one_span.layout != other_span.layout || one_span.stage != other_span.stage ||
        one_span.towards != other_span.towards)
        return false;
    const auto same = [](const Walk& one, const Walk& other) {
        return one.owners == other.owners &&
               std::is_permutation(one.nodes.begin(), one.nodes.begin() + one.owners, other.nodes.begin());
    };
    // During rebalancing, two partitions can have the same replicas for writes but different replicas for reads.
    return same(walk(first), walk(second)) && same(writers(first), writers(second));
}

Result<std::shared_ptr<const Needs>> Placement::needs_in(std::size_t at, const Consistency& consistency) {
    Layout& layout = layouts_[at];
    const LevelKey key{consistency.level, consistency.level == Level::count ? consistency.count : 0u};
    auto known = layout.needs.find(key);
    if (known != layout.needs.end()) return known->second;
    auto groups = layout.replicator->needs(consistency, *layout.ring, layout.lists->replication(), seat_.datacentre);
    if (!groups) return groups.error();
    auto needs = std::make_shared<Needs>();
    needs->groups = std::move(*groups);
    for (const Need& need : needs->groups) needs->needed += need.count;
    layout.needs.emplace(key, needs);
    return std::shared_ptr<const Needs>(std::move(needs));
}

Result<std::shared_ptr<const Needs>> Placement::needs(const Consistency& consistency, Token token) {
    return needs_in(topology_->read_layout(topology_->span_of(token)), consistency);
}

Result<std::shared_ptr<const Needs>> Placement::write_needs(const Consistency& consistency, Token token) {
    const port::RingSpan& span = topology_->span_of(token);
    if (!is_joint(span)) return needs_in(span.layout, consistency);
    const LevelKey key{consistency.level, consistency.level == Level::count ? consistency.count : 0u};
    auto& known = joint_needs_[{span.layout, topology_->next_layout(span)}];
    if (const auto at = known.find(key); at != known.end()) return at->second;
    auto present = needs_in(span.layout, consistency);
    auto wanted = needs_in(topology_->next_layout(span), consistency);
    // If only one ring can meet the consistency level (the other may have no local replicas), only that ring counts.
    if (!wanted) return present;
    auto both = present ? std::make_shared<Needs>(**present) : std::make_shared<Needs>();
    both->wanted_from = both->groups.size();
    both->groups.insert(both->groups.end(), (*wanted)->groups.begin(), (*wanted)->groups.end());
    both->needed = std::max(both->needed, (*wanted)->needed);
    known.emplace(key, both);
    return std::shared_ptr<const Needs>(std::move(both));
}

View Placement::datacentre_of(NodeId node) const {
    const Member* member = ring().member(node);
    return member == nullptr ? View{} : View(member->datacentre);
}

}  // namespace ashlar::ring
