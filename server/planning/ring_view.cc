#include "server/planning/ring_view.h"

#include <algorithm>

#include "server/planning/data_spread.h"
#include "server/planning/plan_figures.h"
#include "tables/list_preparation.h"

namespace ashlar::server {
namespace {

/// The limit on the data transfers between nodes that are shown. More would be unreadable.
constexpr std::size_t flows_max = 40;

using Shares = std::map<std::pair<NodeId, NodeId>, std::uint64_t>;

void add_flows(const TokenRange& tokens, const ring::PreferenceLists& now, const ring::PreferenceLists& then,
               Shares& out) {
    const DataSpread even;
    // Split the range into parts that each lie within one partition of both rings.
    TokenRange part = tokens;
    for (bool is_last = false; !is_last; part.first = part.last + 1) {
        const std::size_t from = ring::partition_in(now.ring(), part.first);
        const std::size_t onto = ring::partition_in(then.ring(), part.first);
        part.last = std::min({tokens.last, now.ring().range_of(from).last, then.ring().range_of(onto).last});
        is_last = part.last == tokens.last;
        const std::span<const NodeId> old_owners = now.owners(from), new_owners = then.owners(onto);
        if (old_owners.empty()) continue;
        const std::uint64_t share = even.of(part);
        // Pair each new replica with one that leaves. If none leaves, the first old replica is shown as the sender.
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
    if (!move.any() || agreed.tables.empty()) return {};
    const auto topology = tables::topology_of(agreed, replicators);
    const auto widest =
        std::ranges::find(agreed.tables, balance::widest_replication(agreed.tables), &port::Table::replication);
    std::vector<std::shared_ptr<const ring::PreferenceLists>> lists;
    for (const Replication& replication : tables::replications_of(*widest, move))
        lists.push_back(
            replicators.lists(topology->replicator(lists.size()), topology->layouts()[lists.size()], replication));
    Shares shares;
    for (std::size_t i = 0; i < move.spans.size(); ++i) {
        const port::RingSpan& span = move.spans[i];
        if (span.layout == move.next_of(span)) continue;
        const Token last = i + 1 == move.spans.size() ? ~Token{0} : move.spans[i + 1].first - 1;
        add_flows({span.first, last}, *lists[span.layout], *lists[move.next_of(span)], shares);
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
    const balance::PlacedTables placed{agreed.ring, agreed.tables, replicators.of(agreed.replicator),
                                       balance::served_lists(agreed, replicators)};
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

}  // namespace ashlar::server
