// Cluster: a serial table, and the faults that its protocol fears most: two owners that both lead, and a loss of power
// just after an answer.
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
    if (random.one_in(2)) serial_faults_.crash_after = 50 + random.below(400);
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
        // A try before may have made it.
        if (answer.kind != OwnedAnswer::Kind::reply && !answer.failure.error.detail.ends_with("already"))
            return later();
        serial_->live();
        schedule(serial_faults_.duel_every, &Cluster::duel);
    });
}

/// Two machines do not hear each other, and all others hear both.
void Cluster::duel() {
    const std::size_t one = random_.below(posts_.size()), other = random_.below(posts_.size());
    if (one != other) part({{one, other}, {other, one}}, up_to(seconds(3)), false);
}

/// The machine that has answered, another one, or all.
void Cluster::crash_after_answer(std::size_t place) {
    if (healed_ || serial_faults_.crash_after == 0 || !random_.one_in(serial_faults_.crash_after)) return;
    const std::uint64_t whom = random_.below(4);
    const std::size_t another = random_.below(posts_.size());
    for (std::size_t i = 0; i < posts_.size(); ++i)
        if (posts_[i]->machine->up() && (whom == 0 || i == (whom == 1 ? place : another)))
            posts_[i]->machine->crash(Loss::everything);
}

void Cluster::judge_serial() {
    serial_->judge([this](const OwnedOrder& order) {
        const std::vector<Post*> posts = serving();
        return ask(*posts[random_.below(posts.size())]->machine, order);
    });
}

}  // namespace ashlar::sim
