// Cluster: what goes wrong that only anti-entropy heals: a disk that is gone or goes bad, and months of absence.
#include <algorithm>

#include "cluster.h"
#include "kit/text.h"

namespace ashlar::sim {

/// One machine's disk only: what two owners acknowledged is never gone.
bool Cluster::may_lose_disk() {
    const Machine& machine = *posts_[unlucky_]->machine;
    // Who has voted for a first ring and forgets it before there is one is for people to help; so is who is wiped again
    // before it is home, for the id between may still be taken in, and nobody who starts anew then knows its name.
    const bool home = posts_[unlucky_]->highest.value != 0;
    return persistent_ && !away_ && home && machine.up() && !machine.stopping();
}

void Cluster::wipe() {
    if (!may_lose_disk()) return;
    // Members record each other's names once they have a ring. Before that, a restart of the others would leave
    // nobody who could tell which member the empty node replaces.
    Machine& machine = *posts_[unlucky_]->machine;
    const auto with_ring = std::ranges::count_if(posts_, [](const auto& post) { return post->highest.value != 0; });
    if (with_ring > 1 || machine.agreed().members().size() == 1) machine.wipe();
}

/// Of two that befall it the first makes the image, the next one behind another start brings it back.
void Cluster::roll_back() {
    if (!may_lose_disk()) return;
    Machine& machine = *posts_[unlucky_]->machine;
    if (machine.image_is_old())
        machine.roll_back();
    else
        machine.keep_image();
}

void Cluster::rot() {
    Machine& machine = *posts_[unlucky_]->machine;
    if (persistent_ && machine.rot()) model_->disk_lost();
}

/// What a node says it cannot heal, since nobody else has it, its operator replaces: as soon as no hint is owed, or
/// when that seems not to come.
void Cluster::tend_disks() {
    // One that heard after its start that its disk is an older copy serves nothing, and its status says what to do.
    for (auto& post : posts_) {
        if (!post->machine->up() || post->machine->stopping() || post->machine->node()->facts().serves_requests)
            continue;
        quiet_since_ = agenda_.now();
        return post->machine->wipe();
    }
    constexpr Duration patience = seconds(30);
    Machine& machine = *posts_[unlucky_]->machine;
    if (!machine.up() || machine.stopping()) return;
    const node::Facts facts = machine.node()->facts();
    const bool complains = facts.needs_new_disk;
    if (!complains) complains_since_ = Instant{0};
    if (complains && complains_since_.us == 0) complains_since_ = agenda_.now();
    if (!complains || (!facts.hints.empty() && agenda_.now() - complains_since_ < patience)) return;
    complains_since_ = Instant{0};
    quiet_since_ = agenda_.now();
    machine.wipe();
}

/// Rot that nobody has met is no fault of anti-entropy: a block is read when it is needed, or scrubbed. Once it was
/// met, it is to be healed.
std::string Cluster::damage() {
    // Who has left the ring is sent nothing to mend it with, and needs nothing.
    if (buried_ || (unlucky_ >= storm_.nodes && !is_member(*posts_[unlucky_]))) return {};
    Machine& machine = *posts_[unlucky_]->machine;
    for (const BadBlock& bad : machine.bad_blocks())
        return kit::text("n", machine.place(), " has a bad block in ", bad.file, " at ", bad.offset);
    return {};
}

/// Another machine is away while months pass. They pass while nothing runs, so that no event need happen in them: all
/// stop, the wall clocks go on, and all but the one start again.
void Cluster::leave() {
    if (!persistent_ || healed_) return;
    auto count = static_cast<std::uint32_t>(posts_.size());
    away_ = (unlucky_ + 1 + static_cast<std::uint32_t>(rare_.below(count - 1))) % count;
    trace_.note(agenda_.now(), "n", *away_, " is away from now on");
    posts_[*away_]->machine->crash(static_cast<Loss>(rare_.below(3)));
    agenda_.in(Duration{static_cast<std::int64_t>(1 + rare_.below(20'000'000))}, [this] { months_pass(); });
}

void Cluster::months_pass() {
    if (healed_) return;
    for (auto& post : posts_) post->machine->crash(static_cast<Loss>(rare_.below(3)));
    for (auto& post : posts_) {
        post->walls.jumped(agenda_.now(), storm_.absence);
        post->machine->jump_clock(storm_.absence);
    }
    agenda_.in(Duration{static_cast<std::int64_t>(1 + rare_.below(20'000'000))}, [this] {
        if (!away_) return;
        std::uint32_t place = *away_;
        away_.reset();
        trace_.note(agenda_.now(), "n", place, " may come back");
        restart_later(place, seconds(5));
    });
}

/// The replicas are equal, and their trees go on saying so. No client reads, so only verification can find the loss.
void Cluster::lose_key_silently() {
    constexpr Duration restored_within = seconds(600);
    SeededRandom random(plan_.seed ^ 0x73696c656e74);
    const Bytes key = swarm_.key(random.below(swarm_.keys));
    const std::vector<Machine*> owners = owners_of(key);
    if (owners.size() < 2) return;
    if (!owners[random.below(owners.size())]->lose_silently("default", key)) return;
    // The other keys of its token are gone, too.
    const auto first_difference = [this] {
        std::string what;
        for (std::uint32_t i = 0; i < swarm_.all_keys() && what.empty(); ++i)
            what = difference(Place{{}, "default", swarm_.key(i)});
        return what;
    };
    const Instant until = agenda_.now() + restored_within;
    while (!wrong() && agenda_.now() < until) {
        agenda_.run(agenda_.now() + seconds(5));
        if (difference(Place{{}, "default", key}).empty() && first_difference().empty()) return;
    }
    if (!wrong()) complain(kit::text(restored_within.us / 1'000'000, " s after a silent loss ", first_difference()));
}

}  // namespace ashlar::sim
