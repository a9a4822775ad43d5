#include "server/planning/ring_view.h"

#include <algorithm>

#include "ring/machines.h"
#include "server/planning/data_spread.h"
#include "server/planning/plan_figures.h"

namespace ashlar::balance {
namespace {

/// More help nobody.
constexpr std::size_t flows_max = 40;

/// A ring, and what places its keys.
struct Placing {
    const Ring& ring;
    const Replicator& replicator;
};

std::vector<NodeId> owners_of(const Placing& placing, Token token, const Replication& replication) {
    Walk walk;
    ring::place_replicas(placing.replicator, placing.ring, token, replication, walk);
    return {walk.nodes.begin(), walk.nodes.begin() + static_cast<std::ptrdiff_t>(walk.owners)};
}

/// Where the owners may change within these tokens.
std::set<Token> cuts_of(const TokenRange& tokens, const Ring& now, const Ring& then) {
    std::set<Token> out{tokens.first};
    for (const Ring* ring : {&now, &then})
        for (const Claim& claim : ring->claims)
            if (tokens.first <= claim.first && claim.first <= tokens.last) out.insert(claim.first);
    return out;
}

using Shares = std::map<std::pair<NodeId, NodeId>, std::uint64_t>;

void add_flows(const TokenRange& tokens, const Placing& now, const Placing& then, const Replication& replication,
               Shares& out) {
    const DataSpread even;
    const std::set<Token> cuts = cuts_of(tokens, now.ring, then.ring);
    for (auto cut = cuts.begin(); cut != cuts.end(); ++cut) {
        const std::vector<NodeId> old_owners = owners_of(now, *cut, replication);
        const std::vector<NodeId> new_owners = owners_of(then, *cut, replication);
        if (old_owners.empty()) continue;
        const auto next = std::next(cut);
        const std::uint64_t share = even.of({*cut, next == cuts.end() ? tokens.last : *next - 1});
        // Who goes hands over to who comes; without one the first owner sends.
        std::size_t sender = 0;
        for (const NodeId to : new_owners) {
            if (std::ranges::count(old_owners, to) != 0) continue;
            while (sender < old_owners.size() && std::ranges::count(new_owners, old_owners[sender]) != 0) ++sender;
            out[{sender < old_owners.size() ? old_owners[sender++] : old_owners.front(), to}] += share;
        }
    }
}

std::vector<DataFlow> flows_of(const ledger::Agreed& agreed, const ring::Replicators& replicators) {
    const port::RingMove& move = agreed.move;
    const auto placing = [&](std::size_t layout) {
        if (layout == move.former.size()) return Placing{agreed.ring, replicators.of(agreed.replicator)};
        return Placing{move.former[layout].ring, replicators.of(move.former[layout].replicator)};
    };
    const Replication replication = widest_replication(agreed.tables);
    Shares shares;
    for (std::size_t i = 0; i < move.spans.size(); ++i) {
        const port::RingSpan& span = move.spans[i];
        if (span.layout == move.next_of(span)) continue;
        const Token last = i + 1 == move.spans.size() ? ~Token{0} : move.spans[i + 1].first - 1;
        add_flows({span.first, last}, placing(span.layout), placing(move.next_of(span)), replication, shares);
    }
    std::vector<DataFlow> out;
    for (const auto& [ends, share] : shares) out.push_back({ends.first, ends.second, ppm_of(share)});
    std::ranges::stable_sort(out, std::greater<>(), &DataFlow::share);
    if (out.size() > flows_max) out.resize(flows_max);
    return out;
}

}  // namespace

RingView ring_view(const ledger::Agreed& agreed, const ring::Replicators& replicators, const std::string& datacentre,
                   const std::set<NodeId>& down) {
    if (agreed.ring.claims.empty()) return {};
    const PlacedTables placed{agreed.ring, agreed.tables, replicators.of(agreed.replicator)};
    return {held_shares(placed, {}), flows_of(agreed, replicators), survival(placed, datacentre, down)};
}

const RingView& CachedRingView::get() {
    const ledger::Agreed& agreed = changes_.state().agreed;
    std::set<NodeId> down;
    for (const Member& member : agreed.ring.members)
        if (members_.state(member.node) == PeerState::down) down.insert(member.node);
    if (epoch_ != agreed.epoch() || down_ != down)
        view_ = ring_view(agreed, replicators_, members_.self().datacentre, down);
    epoch_ = agreed.epoch();
    down_ = std::move(down);
    return view_;
}

}  // namespace ashlar::balance
