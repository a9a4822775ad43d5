// The part of Cluster with two disk faults that a cluster survives only while it is otherwise healthy, so they are
// injected after all other faults have ended. In the first, a replica of a serial table has its disk rolled back by a
// few seconds. In the second, clients write through a node whose disk is full.
#include <algorithm>

#include "ashlar/plugin.h"
#include "cluster.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

/// The rollback test runs only if disk and link delays are at most this long. With longer delays, a replica may miss
/// the leader's timeout of 0.4 s.
constexpr Duration prompt_delay_most = milliseconds(20);

OwnedOrder put_of(const std::string& table, const Bytes& key, const Bytes& value) {
    OwnedOrder out;
    out.call = port::Call::put;
    out.table = table;
    out.item.key = key;
    out.item.value = value;
    return out;
}

}  // namespace

/// Returns the key's replicas in a random order, or an empty list if any member is down.
std::vector<Machine*> Cluster::shuffled_owners(const std::string& table, const Bytes& key, SeededRandom& random) const {
    std::vector<Machine*> owners;
    for (const Post* post : serving()) {
        if (!post->machine->up()) return {};
        if (const auto held = post->machine->held(table, key, post->machine->wall()); held && held->owner)
            owners.push_back(post->machine.get());
    }
    for (std::size_t i = owners.size(); i > 1; --i) std::swap(owners[i - 1], owners[random.below(i)]);
    return owners;
}

/// Stops one replica, writes some keys, and rolls the disk of a second replica back to before those writes. The next
/// reads must still return the writes, which only the third replica now has.
void Cluster::restore_young_copy() {
    SeededRandom random(plan_.seed ^ 0x796f756e67);
    if (!persistent_ || std::max(swarm_.lane_delay_max, storm_.link_delay_max) > prompt_delay_most) return;
    std::vector<Bytes> keys, sold;
    for (std::uint64_t left = 1 + random.below(6); left > 0; --left) keys.push_back(kit::text("young copy ", left));
    const std::vector<Machine*> owners = shuffled_owners(SerialClients::table, keys.front(), random);
    if (owners.size() < 3) return;
    Machine &set_back = *owners[0], &away = *owners[1], &whole = *owners[2];

    for (const Bytes& key : keys) ask(whole, put_of(SerialClients::table, key, "free"));
    agenda_.run(agenda_.now() + milliseconds(500));
    set_back.keep_image();
    away.stop([] {});
    agenda_.run(agenda_.now() + seconds(10), [&away] { return !away.up(); });
    for (const Bytes& key : keys)
        if (ask(whole, put_of(SerialClients::table, key, "sold")).kind == OwnedAnswer::Kind::reply) sold.push_back(key);
    set_back.roll_back();
    start_all();
    agenda_.run(agenda_.now() + seconds(3));

    for (const Bytes& key : sold) {
        OwnedOrder get;
        get.table = SerialClients::table;
        get.item.key = key;
        owners[random.below(owners.size())]->send(get, [this, key](const OwnedAnswer& answer) {
            if (answer.kind == OwnedAnswer::Kind::reply && answer.item.values != std::vector<Bytes>{"sold"})
                complain(kit::text("lost: a disk went back a few seconds, and '", key, "' is not sold any more"));
        });
    }
    agenda_.run(agenda_.now() + seconds(5));
}

/// Fills the disk of one replica. Every kind of write through it must succeed, because the other replicas are a quorum.
void Cluster::write_through_full_disk() {
    SeededRandom random(plan_.seed ^ 0x66756c6c);
    if (!persistent_ || !storm_.by_site.empty() || town_->tables.empty()) return;
    start_all();
    if (wrong() || !settle()) return;
    const std::string table = town_->tables.front().name;
    const Bytes key = "beside a full disk/session";
    const std::vector<Machine*> owners = shuffled_owners(table, key, random);
    if (owners.size() < 3) return;
    Machine& full = *owners.front();
    full.exhaust_disk();
    agenda_.run(agenda_.now() + seconds(5), [&full] { return !full.writable(); });

    const auto succeeds = [&](OwnedOrder order, View what) {
        order.consistency = Consistency{Level::quorum, 0};
        const OwnedAnswer answer = ask(full, order);
        if (answer.kind != OwnedAnswer::Kind::reply)
            complain(kit::text(what, " fails through a node whose disk is full: ", answer.failure.error.detail));
        return answer;
    };
    OwnedOrder order = put_of(table, key, "logged in");
    order.item.has_ttl = true;
    order.item.ttl = seconds(3'600);
    succeeds(order, "a put");
    order.item.overwrite = true;
    succeeds(order, "an overwrite");

    OwnedOrder touch;
    touch.table = table;
    touch.item.key = key;
    touch.item.touch = seconds(86'400);
    // Try several times, because a touch fails silently if a replica is overloaded for a moment.
    bool is_touched = swarm_.touch == 0;
    for (int tries = 0; tries < 5 && !is_touched && !wrong(); ++tries) {
        agenda_.run(agenda_.now() + seconds(1));
        const WallTime promised = full.wall() + touch.item.touch;
        const std::vector<WallTime> expiries = succeeds(touch, "a get").item.expiries;
        is_touched = !expiries.empty() && promised <= expiries.front();
    }
    if (!is_touched) complain("a touch is dropped by a node whose disk is full, though the other owners have room");
    touch.call = port::Call::remove;
    touch.item.touch = Duration{0};
    succeeds(touch, "a remove");
}

}  // namespace ashlar::sim
