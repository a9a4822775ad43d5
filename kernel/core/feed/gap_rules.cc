#include "feed/gap_rules.h"

#include <algorithm>
#include <set>

namespace ashlar::feed {

void note_gap(LogCursor& log, std::uint64_t end) {
    if (!log.has_gap()) log.gap_since = log.epoch;
    log.state = LogCursor::State::gap;
    log.next = log.gap_end = end;
}

void follow_members(Position& position, const ledger::Agreed& state) {
    if (position.epoch == state.epoch()) return;
    const auto is_read = [&position](const std::string& datacentre) {
        return !position.is_local || datacentre == position.datacentre;
    };
    std::map<NodeId, LogCursor> known;
    for (const LogCursor& log : position.logs) known.emplace(log.node, log);
    const bool is_new = position.epoch.value == 0;
    if (!is_new && position.epoch < state.departures.complete_after) position.needs_snapshot = true;
    for (const ledger::Departure& departure : state.departures.list) {
        if (is_new || departure.epoch <= position.epoch || !is_read(departure.datacentre)) continue;
        const auto log = known.extract(departure.node);
        const bool was_read = !log.empty() && log.mapped().state == LogCursor::State::complete &&
                              departure.no_writes_from <= log.mapped().epoch;
        if (!was_read) ++position.lost_logs;
    }
    position.logs.clear();
    for (const Member& member : state.members()) {
        if (!is_read(member.datacentre)) continue;
        const auto log = known.extract(member.node);
        position.logs.push_back(log.empty() ? LogCursor{member.node, LogCursor::State::joined, 0, position.epoch}
                                            : log.mapped());
        // A force-removed member may have been the only one to hold a write, whether or not it still responds.
        if (std::ranges::binary_search(state.move.dead, member.node)) note_gap(position.logs.back(), 0);
    }
    position.lost_logs += static_cast<std::uint32_t>(known.size());
    position.epoch = state.epoch();
}

Result<bool> is_unreplicated(ring::Placement& placement, const ring::Topology& topology, Level level) {
    std::vector<Token> samples{0};
    std::set<std::tuple<std::uint32_t, std::uint32_t, port::MoveStage>> kinds;
    for (const port::RingSpan& span : topology.move().spans)
        if (kinds.emplace(span.layout, span.towards, span.stage).second) samples.push_back(span.first);
    bool found = false;
    for (const Token token : samples) {
        const auto needs = placement.write_needs(Consistency{level, 0}, token);
        if (!needs) return needs.error();
        found = found || std::ranges::any_of((*needs)->groups, [](const Need& need) { return need.count < 2; });
    }
    return found;
}

bool may_have_missed_changes(const Position& position, const ledger::Agreed& state, ring::Placement& placement) {
    std::vector<NodeId> with_gap;
    bool has_ring_changed = state.move.any() || position.lost_logs != 0;
    for (const LogCursor& log : position.logs) {
        if (!log.has_gap()) continue;
        with_gap.push_back(log.node);
        has_ring_changed = has_ring_changed || log.gap_since < state.ring_epoch();
    }
    const std::size_t gaps = with_gap.size() + position.lost_logs;
    if (gaps < 2) return gaps == 1 && position.was_unreplicated;
    // The rings in between are not known, so any two members may have shared a partition.
    if (has_ring_changed || position.was_unreplicated) return true;
    const auto has_gap = [&with_gap](NodeId node) { return std::ranges::binary_search(with_gap, node); };
    const Ring& ring = placement.ring();
    for (const NodeId node : with_gap) {
        for (const std::uint32_t partition : placement.partitions_of(node)) {
            const TokenRange tokens = ring.range_of(partition);
            if (tokens.last < position.tokens.first || position.tokens.last < tokens.first) continue;
            if (std::ranges::count_if(placement.owners(tokens.first), has_gap) > 1) return true;
        }
    }
    return false;
}

}  // namespace ashlar::feed
