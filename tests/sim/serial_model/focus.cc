// The part of World for seeds that focus on one rare situation (see Focus). Clients use only the first key and mostly
// read it, because a write would hide an earlier error. Faults are timed by inspecting the nodes' state.
#include "world.h"

namespace winner {

Focus focus_of(std::uint64_t seed) {
    constexpr std::uint64_t kinds = static_cast<std::uint64_t>(Focus::count) - 1;
    return seed % 4 == 3 ? static_cast<Focus>(1 + seed / 4 % kinds) : Focus::none;
}

/// Disables the faults that this seed's Focus does not need, and makes the others frequent.
void World::narrow() {
    loses_ = cuts_ = crashes_ = disks_ = moves_ = duels_ = copies_ = purges_ = expires_ = 0;
    dies_after_answer_ = 1;
    favourites_ = {0, 2};
    syncs_ = 100;
    slow_disk_ = machines;
    learns_ = 30;
    if (is(Focus::power)) syncs_ = 5 + random_.below(10);
    if (is(Focus::slow_moves) || is(Focus::fast_moves) || is(Focus::returns)) moves_ = 20;
    if (is(Focus::disks)) disks_ = 5;
    if (is(Focus::purges)) purges_ = 3;
}

/// Returns the nodes that hold the latest entry.
Nodes World::ahead() const {
    Entry latest;
    for (const auto& node : nodes_) latest.join(node->disk().entries[0]);
    Nodes out = 0;
    for (int i = 0; i < machines; ++i)
        if (nodes_[i]->disk().entries[0].stamp() == latest.stamp()) out |= bit(i);
    return out;
}

/// Whether to drop a message. The drops make some writes reach only the leader, only the old replicas or only the new
/// replicas. They also make some reads miss exactly the nodes that have the latest entry.
bool World::is_shunned(const Message& m) {
    const bool writes = m.kind == Message::Kind::write;
    if (!is_narrow() || is(Focus::power) || is(Focus::purges)) return false;
    if (!writes && m.kind != Message::Kind::read) return false;
    if (is(Focus::returns)) return is_about_to_switch() && m.to != m.from && (writes || ahead() == bit(m.to));
    if (is(Focus::disks)) return (bit(m.from) | bit(m.to)) == (bit(0) | bit(2));
    Shunning& now = shunning_[m.from];
    if (now.ref != m.ref) {
        const Nodes some = static_cast<Nodes>(random_.below(1 << machines));
        const Nodes of_writes[] = {~0u, ~0u, some, some, ~ring_.owners, ~ring_.next};
        const Nodes of_reads[] = {0, 0, 0, some, ahead(), ahead()};
        now = {m.ref, (writes ? of_writes : of_reads)[random_.below(std::size(of_reads))]};
    }
    return m.to != m.from && (now.whom & bit(m.to)) != 0;
}

/// Copies stale entries between nodes, so that many replicas agree on an entry that is not the latest.
void World::copy_what_is_behind() {
    if ((!is(Focus::unfinished_writes) && !is(Focus::returns)) || !random_.percent(30)) return;
    const int from = random_.below(machines);
    if (!(ahead() & bit(from))) nodes_[from]->copy_to(random_.below(machines), 0);
}

void World::ask_narrowly(Client& client) {
    using Kind = Request::Kind;
    // Stop writing after 8 writes with an unknown outcome, because each doubles the cost of the linearizability check.
    const bool reads = random_.percent(65) || left_open_ >= 8 || (is(Focus::returns) && ring_.next == 0);
    const bool overlap = is(Focus::purges) || is(Focus::power) || is(Focus::disks);
    if (overlap ? random_.percent(80) : std::ranges::any_of(clients_, &Client::busy)) return;
    ask(client, reads ? Kind::get : random_.percent(60) ? Kind::put_if : Kind::put, 0);
}

/// Chooses the leader for a request. With Focus::disks, it is one of two nodes that cannot reach each other. Otherwise
/// it is a random replica, which is made to start a new ballot.
int World::lead_narrowly(const Client& client) {
    if (is(Focus::disks)) return client.request.client % 2 * 2;
    int leader = random_.below(machines);
    while (!(ring_.readers() & bit(leader))) leader = random_.below(machines);
    // Just before reads switch to the new replicas, choose as leader an old replica that is not among the new ones.
    if (is(Focus::returns) && is_about_to_switch() && std::popcount(ahead()) == 1)
        leader = std::countr_zero(ring_.owners & ~ring_.next);
    nodes_[leader]->step_down();
    return leader;
}

/// Returns the replicas to move the partition to, or the current replicas if it is not yet time for a move.
Nodes World::move_narrowly(Nodes drawn) const {
    if (now_ - moved_at_ < 100) return ring_.owners;
    if (is(Focus::returns)) return ring_.owners ^ (bit(2) | bit(3));
    if (!is(Focus::fast_moves)) return drawn;
    // Grow to five replicas, and then shrink to the two that missed the last write.
    if (std::popcount(ring_.owners) < 5) return 0b011111;
    const Nodes behind = ring_.owners & ~ahead();
    return std::popcount(behind) == 2 ? behind : ring_.owners;
}

/// Whether to delay switching reads to the new replicas, so that writes continue after they have copied the data.
bool World::lingers() const {
    return (is(Focus::slow_moves) || is(Focus::returns)) && now_ - moved_at_ < 300;
}

bool World::is_about_to_switch() const {
    return ring_.stage == Ring::Stage::joint && now_ - moved_at_ > 180;
}

}  // namespace winner
