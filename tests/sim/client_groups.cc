// The part of Client that lists a key group or a range in it, and sends gets that extend a TTL.
#include <algorithm>
#include <optional>

#include "client.h"
#include "kit/bytes.h"
#include "request/versions/client_context.h"

namespace ashlar::sim {
namespace {

/// Decodes the vector clock in a causal context. Returns nothing if it is empty or the resolver uses timestamps.
std::optional<kit::CausalContext> versions_in(View context, View key) {
    kit::Reader in(context);
    in.u8();
    const auto given = request::open_context(context, {TableId{in.u32()}, in.u32(), key});
    if (!given || given->stamp.us != 0 || request::saw_nothing(given->causal)) return std::nullopt;
    return kit::CausalContext::parse(given->causal);
}

/// Whether a read has seen a write, which it has if its causal context includes the whole context of the write.
bool covers(View of_read, View of_write, View key) {
    const auto read = versions_in(of_read, key);
    auto both = versions_in(of_write, key);
    if (!read || !both) return false;
    both->merge(*read);
    return *both == *read;
}

}  // namespace

bool Client::Sweep::wants(View key) const {
    return key.starts_with(order.prefix) && View(order.from_key) <= key &&
           (order.to_key.empty() || key < View(order.to_key));
}

void Client::note_read(const Spot& spot, const std::string& place, const OwnedAnswer::One& item) {
    Seen& seen = seen_[place];
    seen.context = item.context;
    seen.sees.clear();
    seen.written = 0;
    for (const Bytes& value : item.values)
        if (WriteNumber number = town_.model.number_of(value)) seen.sees.push_back(number);
    if (town_.swarm.touch == 0) return;
    seen.read_at = town_.dated_high(town_.agenda.now(), town_.agenda.now());
    // The read omits expired values, but its causal context covers them, so a later write replaces them. Count these
    // values as seen by the client, because a touch (TTL extension) at a node with a slower clock may make them visible
    // again.
    const View key = View(place).substr(spot.prefix.size());
    for (const WriteNumber number : town_.model.expected(place)) {
        const WriteRecord& write = town_.model.write(number);
        if (write.ttl.us != 0 && std::ranges::count(seen.sees, number) == 0 && covers(item.context, write.context, key))
            seen.sees.push_back(number);
    }
}

/// Starts a scan with a random key prefix and random bounds. The bounds may lie in another key group.
void Client::list() {
    auto sweep = std::make_shared<Sweep>();
    OwnedOrder& order = sweep->order;
    order.call = port::Call::scan;
    order.reverse = random_.one_in(2);
    const Bytes key = pick_key();
    order.prefix = key.substr(0, random_.one_in(3) ? random_.below(key.size() + 1) : key.find('/') + 1);
    if (random_.one_in(3)) order.from_key = random_.one_in(2) ? key : pick_key();
    if (random_.one_in(3)) order.to_key = random_.one_in(2) ? key : pick_key();
    sweep->spot = pick_spot();
    sweep->begun = town_.agenda.now();
    pick_level(sweep->spot, order);
    scan_page(sweep);
}

void Client::touch() {
    const Spot spot = pick_spot();
    OwnedOrder order;
    order.item.key = pick_key();
    order.item.touch = milliseconds(static_cast<std::int64_t>(500 + random_.below(15'000)));
    order.sync = Sync::always;
    pick_level(spot, order);
    const std::string place = spot.prefix + order.item.key;
    const Consistency level = order.consistency;
    const Reach written = owners_written(spot, Consistency{}, order.strict);
    town_.model.begin_touch(place);
    const Duration most{order.item.touch.us + order.item.touch.us / 4};
    send(spot, std::move(order), [=, this, invoked = town_.agenda.now()](const OwnedAnswer& answer) {
        rest();
        const Instant now = town_.agenda.now();
        town_.model.end_touch(place, town_.dated_high(invoked, now) + most);
        if (answer.kind != OwnedAnswer::Kind::reply || !still_there(spot)) return;
        town_.show(place, answer.item.values, invoked, owners_answered(spot, level, answer.item));
        note_read(spot, place, answer.item);
        // If no replica has synced the touch, the client has no guarantee that the TTL was extended.
        if (answer.item.achieved.synced == 0) return;
        for (std::size_t i = 0; i < answer.item.values.size(); ++i)
            town_.model.promise(town_.model.number_of(answer.item.values[i]), {answer.item.expiries[i], now, written});
    });
}

}  // namespace ashlar::sim
