#include "features/feed/gap_rules.h"

#include <algorithm>

#include "features/feed/coverage.h"

namespace ashlar::feed {
namespace {

/// Whether the member's log no longer has the record of a key that could not be read and must be retried.
bool has_lost_held(const Fetch& fetch, std::size_t place) {
    return !fetch.held.empty() && fetch.held[place].has_gap;
}

}  // namespace

void note_gap(LogCursor& log, std::uint64_t end) {
    if (!log.has_gap()) log.gap_since = log.epoch;
    log.state = LogCursor::State::gap;
    log.next = log.gap_end = end;
    log.held = 0;
    log.is_bridged = false;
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
        // Assume that records of a force-removed member were missed, even if it still responds, because it may have
        // held the only copy of a write.
        if (std::ranges::binary_search(state.move.dead, member.node)) note_gap(position.logs.back(), 0);
    }
    position.lost_logs += static_cast<std::uint32_t>(known.size());
    position.epoch = state.epoch();
}

Result<bool> is_unreplicated(ring::Placement& placement, const ring::Topology& topology, Level level) {
    const auto quorum = smallest_quorum(placement, topology, level);
    if (!quorum) return quorum.error();
    return *quorum < 2;
}

void note_gaps(Position& position, const Fetch& fetch) {
    for (std::size_t place = 0; place < fetch.logs.size(); ++place) {
        const FetchedLog& log = fetch.logs[place];
        LogCursor& cursor = position.logs[place];
        if (!log.is_fetched()) continue;
        if (log.has_gap || has_lost_held(fetch, place) || (cursor.has_gap() && cursor.next == 0))
            note_gap(cursor, log.end);
        if (cursor.state == LogCursor::State::joined) cursor.state = LogCursor::State::complete;
    }
}

void note_repairs(Position& position, const Fetch& fetch, bool heals) {
    for (std::size_t place = 0; place < fetch.logs.size(); ++place) {
        LogCursor& cursor = position.logs[place];
        if (heals && cursor.state == LogCursor::State::repaired) {
            cursor.state = LogCursor::State::complete;
            cursor.is_bridged = false;
        }
        // The member's report that a gap is repaired refers to the gap named in the request. It does not apply if this
        // fetch has revealed a new gap.
        if (fetch.logs[place].is_gap_repaired && cursor.state == LogCursor::State::gap && !has_lost_held(fetch, place))
            cursor.state = LogCursor::State::repaired;
    }
}

bool may_have_missed_changes(const Position& position, const ledger::Agreed& state, ring::Placement& placement) {
    MissingLogs gaps;
    for (const LogCursor& log : position.logs)
        if (log.has_gap()) gaps.add(log.node, log.gap_since);
    if (position.was_unreplicated) return !gaps.members.empty() || position.lost_logs != 0;
    return may_share_partition(gaps, 2, position, state, placement);
}

}  // namespace ashlar::feed
