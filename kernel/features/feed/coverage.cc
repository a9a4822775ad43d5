#include "features/feed/coverage.h"

#include <algorithm>
#include <set>

namespace ashlar::feed {
namespace {

/// Whether `test(first token)` is true for any partition that overlaps `share` and has one of `members` as a replica.
template <class Test>
bool any_partition_of(std::span<const NodeId> members, const TokenRange& share, ring::Placement& placement, Test test) {
    for (const NodeId node : members) {
        for (const std::uint32_t partition : placement.partitions_of(node)) {
            const TokenRange tokens = placement.ring().range_of(partition);
            if (share.first <= tokens.last && tokens.first <= share.last && test(tokens.first)) return true;
        }
    }
    return false;
}

/// Whether the `absent` replicas alone can acknowledge a write at the level `write`, which may be less than a quorum.
bool can_acknowledge(std::span<const NodeId> absent, const Consistency& write, Token token,
                     ring::Placement& placement) {
    const std::span<const NodeId> owners = placement.owners(token);
    const auto is_absent = [absent](NodeId node) { return std::ranges::binary_search(absent, node); };
    if (write.level != Level::local_quorum) {
        const auto needs = placement.needs(write, token);
        const std::uint32_t needed = needs ? (*needs)->needed : 1;
        return std::ranges::count_if(owners, is_absent) >= std::max<std::int64_t>(needed, 1);
    }
    return std::ranges::any_of(owners, [&](NodeId one) {
        const auto is_near = [&](NodeId node) { return placement.datacentre_of(node) == placement.datacentre_of(one); };
        const auto is_near_and_absent = [&](NodeId node) { return is_near(node) && is_absent(node); };
        return 2 * std::ranges::count_if(owners, is_near_and_absent) > std::ranges::count_if(owners, is_near);
    });
}

}  // namespace

Result<std::uint32_t> smallest_quorum(ring::Placement& placement, const ring::Topology& topology, Level level) {
    std::vector<Token> samples{0};
    std::set<std::tuple<std::uint32_t, std::uint32_t, port::MoveStage>> kinds;
    for (const port::RingSpan& span : topology.move().spans)
        if (kinds.emplace(span.layout, span.towards, span.stage).second) samples.push_back(span.first);
    std::uint32_t smallest = UINT32_MAX;
    for (const Token token : samples) {
        const auto needs = placement.write_needs(Consistency{level, 0}, token);
        if (!needs) return needs.error();
        for (const Need& need : (*needs)->groups) smallest = std::min(smallest, need.count);
    }
    return smallest;
}

bool may_share_partition(const MissingLogs& missing, std::size_t count, const Position& position,
                         const ledger::Agreed& state, ring::Placement& placement) {
    if (missing.members.size() + position.lost_logs < count) return false;
    // If the ring has changed since the follower began to miss these nodes' logs, it is unknown which of the nodes
    // were replicas of the same partition at that time, so assume that they were.
    if (state.move.any() || position.lost_logs != 0 || missing.since < state.ring_epoch()) return true;
    const auto is_missing = [&missing](NodeId node) { return std::ranges::binary_search(missing.members, node); };
    return any_partition_of(missing.members, position.tokens, placement, [&](Token token) {
        return static_cast<std::size_t>(std::ranges::count_if(placement.owners(token), is_missing)) >= count;
    });
}

bool covers_all_writes(std::span<const FetchedLog> logs, const Position& position, const ledger::Agreed& state,
                       tables::ServedTable& table, const ring::Topology& topology) {
    MissingLogs missing;
    std::vector<NodeId> unreachable;
    for (std::size_t place = 0; place < logs.size(); ++place) {
        const LogCursor& cursor = position.logs[place];
        // If a member reports a later epoch, there may be new members whose logs the position does not list.
        if (logs[place].is_fetched() && position.epoch < logs[place].epoch) return false;
        if (!logs[place].is_fetched()) unreachable.push_back(cursor.node);
        if (cursor.has_gap() && !cursor.is_bridged)
            missing.add(cursor.node, cursor.gap_since);
        else if (!logs[place].is_fetched())
            missing.add(cursor.node, cursor.epoch);
    }
    if (missing.members.empty() && position.lost_logs == 0) return true;
    ring::Placement& placement = *table.placement;
    const auto quorum = smallest_quorum(placement, topology, position.level());
    if (!quorum) return false;
    if (may_share_partition(missing, position.was_unreplicated ? 1 : std::max(*quorum, 1u), position, state, placement))
        return false;
    const Consistency& write = table.table->write;
    return write.level == position.level() || !any_partition_of(unreachable, position.tokens, placement, [&](Token at) {
               return can_acknowledge(unreachable, write, at, placement);
           });
}

}  // namespace ashlar::feed
