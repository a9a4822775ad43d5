// The part of Cluster that writes while two of a key's three replicas are down, and then restarts both together. These
// two could form a quorum without the write. A quorum read must still return it, even before the hints arrive.
#include <algorithm>

#include "cluster.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

constexpr Duration stopped_within = seconds(10);
constexpr Duration back_within = seconds(30);
/// The time in which the restarted nodes learn from all other nodes whether hints are waiting for them.
constexpr Duration asked_within = seconds(1);
/// How much longer they may take to discover the other nodes with the gossip of a large cluster. Seeds receive no
/// digest there, so two nodes that meet each other first depend on being contacted.
constexpr Duration discovered_within = seconds(3);
/// A read that takes this long may give up on the only up-to-date replica and use the two restarted replicas instead,
/// so its result is not checked.
constexpr Duration patience = port::Limits{}.speculative_read_after;
constexpr int keys = 24;
constexpr const char* kept = "kept for them";

}  // namespace

std::vector<Machine*> Cluster::owners_of(const std::string& key) {
    std::vector<Machine*> out;
    for (const Post* post : serving())
        if (const auto held = post->machine->held("default", key, post->machine->wall()); held && held->owner)
            out.push_back(post->machine.get());
    return out;
}

void Cluster::let_two_return() {
    SeededRandom random(plan_.seed ^ 0x72657475726e);
    const bool has_room = !storm_.little_hint_room || swarm_.limits.hint_bytes >= 10'000;
    if (!persistent_ || storm_.replicas != 3 || !has_room || serving().size() < 5) return;
    const auto key = [](int number) { return kit::text("written while two were away ", number); };
    std::vector<Machine*> away = owners_of(key(0));
    if (away.size() != 3) return;
    Machine& keeper = *away[random.below(3)];
    std::erase(away, &keeper);
    std::vector<std::string> owned;  // The keys that are replicated on both stopped nodes.
    for (int number = 0; number < keys; ++number) {
        const std::vector<Machine*> owners = owners_of(key(number));
        if (std::ranges::all_of(away, [&](Machine* machine) { return std::ranges::count(owners, machine) != 0; }))
            owned.push_back(key(number));
    }
    for (Machine* machine : away) machine->stop([] {});
    const auto all = [&away](bool up) {
        return std::ranges::all_of(away, [up](const Machine* machine) { return machine->up() == up; });
    };
    agenda_.run(agenda_.now() + stopped_within, [&all] { return all(false); });
    if (!all(false)) return complain("a node does not stop when asked");
    agenda_.run(agenda_.now() + seconds(5));
    for (const std::string& one : owned) {
        OwnedOrder write;
        write.call = port::Call::put;
        write.item.key = one;
        write.item.value = kept;
        write.consistency = Consistency{Level::quorum, 0};
        if (const OwnedAnswer put = ask(keeper, write); put.kind != OwnedAnswer::Kind::reply)
            return complain("a write fails while two of five nodes are away: " + put.failure.error.detail);
    }
    agenda_.run(agenda_.now() + seconds(5));

    network_->lose_hints(true);
    for (Machine* machine : away) machine->start();
    agenda_.run(agenda_.now() + back_within, [&all] { return all(true); });
    if (!all(true)) return complain("two nodes do not start again");
    agenda_.run(agenda_.now() + asked_within);
    if (keeper.gossips_large()) {
        const auto know_all = [&] {
            return std::ranges::all_of(serving(), [&](const Post* post) {
                return away[0]->has_discovered(*post->machine) && away[1]->has_discovered(*post->machine);
            });
        };
        agenda_.run(agenda_.now() + discovered_within, know_all);
    }
    // Read each key only once, because read repair would hide the problem from a second read.
    for (std::size_t i = 0; i < owned.size() && !wrong(); ++i) read_behind(*away[i % 2], owned[i]);
    network_->lose_hints(false);
    agenda_.run(agenda_.now() + back_within, [this] { return !hints_owed(); });
}

void Cluster::read_behind(Machine& asked, const std::string& key) {
    OwnedOrder read;
    read.item.key = key;
    read.consistency = Consistency{Level::quorum, 0};
    const Instant invoked = agenda_.now();
    std::optional<OwnedAnswer> got;
    asked.send(read, [&got](const OwnedAnswer& answer) { got = answer; });
    agenda_.run(invoked + seconds(10), [&got] { return got.has_value(); });
    if (!got) return complain("a read of a node that has returned is not answered");
    if (got->kind != OwnedAnswer::Kind::reply || agenda_.now() - invoked >= patience) return;
    if (std::ranges::count(got->item.values, kept) == 0)
        complain(kit::text("n", asked.place(),
                           " has returned, and a read at quorum there misses what was acknowledged "
                           "while it was away"));
}

}  // namespace ashlar::sim
