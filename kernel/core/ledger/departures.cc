#include "ledger/departures.h"

#include <algorithm>

#include "ledger/agreed.h"
#include "ledger/fields.h"

namespace ashlar::ledger {
namespace {

/// Returns an epoch since which the member has been in no ring that receives writes. That is true of a leaving member
/// whose partitions have all moved, and of a joining member that is still being sent its first data. For any other
/// member, and for one that `state` already lists as force-removed, the result is later than all epochs.
Epoch idle_since(const Agreed& state, NodeId node) {
    constexpr Epoch never{~std::uint64_t{0}};
    const port::RingMove& move = state.move;
    if (!move.any() || std::ranges::binary_search(move.dead, node)) return never;
    const auto is_in = [&](std::size_t layout) {
        return (layout < move.former.size() ? move.former[layout].ring : state.ring).member(node) != nullptr;
    };
    Epoch last_step;
    for (const port::RingSpan& span : move.spans) {
        if (is_in(span.layout) || (span.stage != port::MoveStage::stable && is_in(move.next_of(span)))) return never;
        last_step = std::max(last_step, span.term);
    }
    return last_step;
}

}  // namespace

void note_departures(const Agreed& before, Agreed& next) {
    Departures& departures = next.departures;
    if (!next.has_feed() || !before.has_feed()) {
        departures = {{}, next.has_feed() ? next.epoch() : Epoch{}};
        return;
    }
    for (const Member& member : before.members()) {
        if (next.member(member.node) != nullptr) continue;
        departures.list.push_back({member.node, member.datacentre, idle_since(before, member.node), next.epoch()});
    }
    if (departures.list.size() <= Departures::most) return;
    const auto kept = departures.list.end() - Departures::most;
    departures.complete_after = kept[-1].epoch;
    departures.list.erase(departures.list.begin(), kept);
}

void put_departures(kit::Writer& out, const Departures& departures) {
    out.varint(departures.list.size());
    for (const Departure& departure : departures.list) {
        out.u64(departure.node.value);
        out.blob(departure.datacentre);
        out.varint(departure.no_writes_from.value);
        out.varint(departure.epoch.value);
    }
    out.varint(departures.complete_after.value);
}

Departures read_departures(kit::Reader& in) {
    const auto read_departure = [](kit::Reader& one) {
        return Departure{NodeId{one.u64()}, take_text(one), Epoch{one.varint()}, Epoch{one.varint()}};
    };
    Departures out{take_list(in, 11, read_departure), Epoch{in.varint()}};
    if (out.list.size() > Departures::most) in.spoil();
    return out;
}

}  // namespace ashlar::ledger
