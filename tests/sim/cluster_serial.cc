// The part of Cluster with a serial table and the hardest faults for its protocol: two replicas that both act as the
// leader, a write that reaches only some replicas, and a leader that fails just after responding to a client.
#include "cluster.h"
#include "kit/serial_entry.h"
#include "kit/text.h"

namespace ashlar::sim {

void Cluster::draw_serial(SeededRandom random) {
    storm_.tables = 0;
    swarm_.clients = 1;
    swarm_.keys = 2;
    swarm_.think = seconds(3);
    if (random.one_in(2))
        serial_faults_.duel_every = milliseconds(static_cast<std::int64_t>(500 + random.below(3'000)));
    if (!random.one_in(3)) serial_faults_.strike_after = 5 + random.below(random.one_in(2) ? 30 : 300);
    if (!random.one_in(3)) serial_faults_.cut_at = 4 + random.below(random.one_in(2) ? 10 : 100);
    if (storm_.wipe_every.us != 0 && random.one_in(2)) {
        storm_.wipe_every = seconds(10);
        storm_.replace_dead_node_after = seconds(1);
    }
    if (random.one_in(3)) swarm_.lane_delay_max = milliseconds(30);
    if (random.one_in(2)) storm_.down_most = milliseconds(300);
    serial_faults_.replicas = storm_.by_site.empty() && !random.one_in(3)
                                  ? std::min(3u, storm_.nodes)
                                  : std::min(2 + static_cast<std::uint32_t>(random.below(4)), storm_.nodes);
    serial_faults_.purges_soon = random.one_in(3);
}

void Cluster::make_serial_table() {
    if (healed_) return;
    Machine* machine = anybody_listening();
    const auto later = [this] { agenda_.in(milliseconds(50), [this] { make_serial_table(); }); };
    if (machine == nullptr) return later();
    port::CreateTable order{{kit::unsaid_table(), {}, SerialClients::table}};
    order.table.resolver = kit::serial_name;
    if (storm_.by_site.empty()) order.table.replication.replicas = serial_faults_.replicas;
    machine->administer({std::move(order)}, [this, later](const OwnedAnswer& answer) {
        // If the table already exists, an earlier attempt has created it without getting a response.
        if (answer.kind != OwnedAnswer::Kind::reply && !answer.failure.error.detail.ends_with("already exists"))
            return later();
        serial_->live();
        if (counters_) counters_->live();
        schedule(serial_faults_.duel_every, &Cluster::duel);
    });
}

/// Cuts only the link between two random machines, so that both may try to lead the same partition.
void Cluster::duel() {
    const std::size_t one = random_.below(posts_.size()), other = random_.below(posts_.size());
    if (one != other) part({{one, other}, {other, one}}, up_to(seconds(3)), false);
}

void Cluster::cut_off(std::size_t place, bool from_all, Duration most) {
    std::vector<std::pair<std::size_t, std::size_t>> ways;
    for (std::size_t other = 0; other < posts_.size(); ++other)
        if (other != place && (from_all || random_.one_in(2)))
            ways.insert(ways.end(), {{place, other}, {other, place}});
    if (!ways.empty()) part(ways, up_to(most), false);
}

void Cluster::cut_leader(std::size_t place, bool writes) {
    serial_faults_.leader = place;
    if (healed_ || !writes || serial_faults_.cut_at == 0 || !random_.one_in(serial_faults_.cut_at)) return;
    const bool from_all = random_.one_in(2);
    agenda_.in(Duration{0}, [this, place, from_all] { cut_off(place, from_all, milliseconds(100)); });
}

/// Sometimes injects a fault just after a response: isolates the leader, or crashes it, another machine or all of them.
void Cluster::strike_after_answer() {
    if (healed_ || serial_faults_.strike_after == 0 || !random_.one_in(serial_faults_.strike_after)) return;
    const std::uint64_t whom = random_.below(8);
    if (whom > 3) return cut_off(serial_faults_.leader, whom > 5, seconds(2));
    const std::size_t another = random_.below(posts_.size());
    for (std::size_t i = 0; i < posts_.size(); ++i)
        if (posts_[i]->machine->up() && (whom == 0 || i == (whom == 1 ? serial_faults_.leader : another)))
            posts_[i]->machine->crash(Loss::everything);
}

void Cluster::judge_serial() {
    const auto ask_any = [this](const OwnedOrder& order) {
        const std::vector<Post*> posts = serving();
        return ask(*posts[random_.below(posts.size())]->machine, order);
    };
    serial_->judge(ask_any);
    if (counters_) counters_->judge(ask_any);
}

}  // namespace ashlar::sim
