// The part of Machine that injects bugs into the listing and repair of key groups, and into touches (TTL extensions).
#include <utility>

#include "kit/entry.h"
#include "machine.h"

namespace ashlar::sim {

/// Guesses whether every version in the entry had its TTL extended by a touch. Simulated clients write TTLs of whole
/// milliseconds, whereas an extended TTL almost never is a whole number of milliseconds.
bool Machine::is_touched(View entry) {
    bool any = false;
    kit::EntryWalk walk(kit::without_records(entry));
    for (kit::StoredVersion version; walk.next(version); any = true)
        if (version.expires.us == 0 || (version.expires.us - version.wall.us) % 1000 == 0) return false;
    return any;
}

void Machine::bend_groups(OwnedOrder& order, Answered& answered) {
    if (recipe_.sabotage == Sabotage::list_misses_first && !order.from_key.empty()) order.from_key.push_back('\0');
    if (recipe_.sabotage == Sabotage::list_includes_end && !order.to_key.empty()) order.to_key.push_back('\0');
    if (recipe_.sabotage != Sabotage::touch_makes_version || order.item.touch.us == 0) return;
    OwnedOrder put = order;
    put.call = port::Call::put;
    put.item.has_ttl = put.item.has_context = true;
    put.item.ttl = std::exchange(order.item.touch, Duration{0});
    put.item.touch = Duration{0};
    answered = [this, put, answered = std::move(answered)](const OwnedAnswer& read) mutable {
        if (read.item.values.size() != 1 || read.item.expiries.front().us == 0) return answered(read);
        put.item.value = read.item.values.front();
        put.item.context = read.item.context;
        send(put, [answered, read](const OwnedAnswer&) { answered(read); });
    };
}

void Machine::bend_groups(wire::Message& message) const {
    auto* listed = std::get_if<wire::ScanResponse>(&message);
    if (recipe_.sabotage == Sabotage::list_trusts_digest && listed != nullptr && listed->digest != 0) {
        listed->digest = 0;
        listed->more = false;
    }
    auto* fetch = std::get_if<wire::FetchRequest>(&message);
    if (recipe_.sabotage == Sabotage::skip_slices && fetch != nullptr && fetch->only.bits != 0) {
        std::erase_if(fetch->only.slices, [](std::uint32_t slice) { return slice % 2 == 1; });
        if (fetch->only.slices.empty()) fetch->only.slices = {0};
    }
}

/// Injected bug: fakes a replica's acknowledgement of a touch. Returns true if the message must not be sent.
bool Machine::pretends_touched(const port::Peer& to, const wire::Message& message) {
    const auto* write = std::get_if<wire::WriteRequest>(&message);
    if (recipe_.sabotage != Sabotage::touch_told_unstored || write == nullptr || !is_touched(write->entry))
        return false;
    later(Duration{0}, [this, node = to.node, ref = write->ref] {
        wire::Message stored = wire::WriteResponse{ref, {}, true};
        step(port::Heard{wire::Sender{node, 0}, port::Channel::link, &stored});
    });
    return true;
}

}  // namespace ashlar::sim
