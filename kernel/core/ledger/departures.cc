#include "ledger/departures.h"

#include <algorithm>

#include "ledger/agreed.h"
#include "ledger/fields.h"

namespace ashlar::ledger {

void note_departures(const Agreed& before, Agreed& next) {
    Departures& departures = next.departures;
    if (!next.has_feed() || !before.has_feed()) {
        departures = {{}, next.has_feed() ? next.epoch() : Epoch{}};
        return;
    }
    constexpr Epoch unknown{~std::uint64_t{0}};
    const Epoch last_move_end = before.move.finished_in().value_or(unknown);
    for (const Member& member : before.members()) {
        if (next.member(member.node) != nullptr) continue;
        const bool was_idle =
            before.ring.member(member.node) == nullptr && !std::ranges::binary_search(before.move.dead, member.node);
        departures.list.push_back({member.node, member.datacentre, was_idle ? last_move_end : unknown, next.epoch()});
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
