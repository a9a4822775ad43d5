// The part of Cluster whose operator makes nodes join, leave and change their capacity while all other faults continue.
//
// The original members never leave, so there are always enough nodes for all replicas, and a read has the same
// guarantees in every ring.
#include <algorithm>

#include "cluster.h"
#include "kit/text.h"

namespace ashlar::sim {
namespace {

std::string text_of(const server::RingRequest& request) {
    static constexpr const char* actions[] = {"status", "plan", "commit", "pause", "resume", "cancel", "advice"};
    std::string out = actions[static_cast<std::size_t>(request.action)];
    for (const std::string& name : request.join) out += " +" + name;
    for (const std::string& name : request.leave) out += " -" + name;
    for (const std::string& name : request.dead) out += " dead " + name;
    if (!request.replicator.empty()) out += " by " + request.replicator;
    if (request.partitions != 0) out += kit::text(" partitions ", request.partitions);
    return out;
}

}  // namespace

void Cluster::add_newcomers() {
    for (std::uint32_t i = storm_.nodes; i < posts_.size(); ++i)
        agenda_.in(Duration{static_cast<std::int64_t>(1 + operator_.below(15'000'000))}, [this, i] {
            if (!healed_ && buried_ != i) posts_[i]->machine->start();
        });
}

/// Whether the machine is a member of the newest ring that any node has adopted.
bool Cluster::is_member(const Post& post) const {
    return !agreed_.empty() && agreed_.rbegin()->second.ring.member(post.machine->node_id()) != nullptr;
}

std::vector<Cluster::Post*> Cluster::serving() const {
    std::vector<Post*> out;
    for (std::size_t i = 0; i < posts_.size(); ++i)
        if (!is_away(i) && (i < storm_.nodes || is_member(*posts_[i]))) out.push_back(posts_[i].get());
    return out;
}

void Cluster::send_ring_request(std::uint32_t place, server::RingRequest request,
                                std::function<void(const OwnedAnswer&)> answered) {
    server::ChangeRing order{std::move(request)};
    if (!scaling_) order.ring.allow = {"few-nodes", "one-rack", "fewer-racks", "full-disk", "empty-datacentre"};
    // A plan warns of lost writes while a replica is being rebuilt. Override that warning: only one machine ever loses
    // data in the simulation, so no write may really be lost.
    order.ring.allow.emplace_back("lost-writes");
    if (plan_.machines) order.ring.allow.push_back("few-machines");
    if (allows_loss_) order.ring.allow.push_back("data-loss");
    if (order.ring.action == server::RingRequest::Action::cancel) note_cancel();
    ring_busy_ = true;
    const std::string what = text_of(order.ring);
    posts_[place]->machine->administer(
        {std::move(order)}, [this, what, answered = std::move(answered)](const OwnedAnswer& answer) {
            ring_busy_ = false;
            trace_.note(agenda_.now(), "ring request, ", what, ": ",
                        answer.kind == OwnedAnswer::Kind::reply ? "done" : "not done ", answer.failure.error.detail);
            answered(answer);
        });
}

/// Chooses the operator's next ring request, if any. It only occasionally interrupts a rebalancing in progress.
std::optional<server::RingRequest> Cluster::draw_ring_change(const Machine& asked) {
    using Action = server::RingRequest::Action;
    server::RingRequest request;
    if (is_to_be_given_up(asked) && operator_.one_in(4)) return giving_up();
    // After an original member has died, no node may leave, or there could be fewer nodes than replicas.
    const bool keeps_all = is_founder_lost();
    if (asked.moves()) {
        request.action = keeps_all || operator_.one_in(2) ? Action::pause : Action::cancel;
        if (asked.move().paused) request.action = Action::resume;
        const bool left_alone = !asked.move().paused && !operator_.one_in(storm_.alters ? 2 : 8);
        if (left_alone) return std::nullopt;
        if (asked.move().paused || operator_.one_in(2)) return request;
    }
    request.action = Action::plan;
    // Try to double or quadruple the partition count. Partitioners other than equal_partitions must refuse.
    if (const auto partitions = static_cast<std::uint32_t>(asked.agreed().ring.claims.size());
        storm_.doubling && partitions <= 64 && operator_.one_in(3)) {
        request.partitions = partitions * (operator_.one_in(4) ? 4 : 2);
        return request;
    }
    if (storm_.other_replicators && operator_.one_in(3)) {
        const std::string& usual = plan_.recipe.replicator;
        const std::string other = usual == "simple" ? "datacentre_aware" : "simple";
        request.replicator = asked.agreed().replicator == other ? usual : other;
        return request;
    }
    const auto name = [](std::size_t place) { return kit::text("n", place); };
    for (std::size_t i = storm_.nodes; i < posts_.size(); ++i) {
        const Machine& machine = *posts_[i]->machine;
        if (!machine.up() || !operator_.one_in(2)) continue;
        const bool is_new = posts_[i]->highest.value == 0;
        if (!is_member(*posts_[i]) && is_new) request.join.push_back(name(i));
        if (is_member(*posts_[i]) && operator_.one_in(3) && !keeps_all) request.leave.push_back(name(i));
        // Wipe a node that has left, so that it can join again as a new node.
        if (!is_member(*posts_[i]) && !is_new) posts_[i]->machine->wipe();
    }
    if ((request.join.empty() && request.leave.empty()) || operator_.one_in(6)) {
        const std::size_t place = operator_.below(storm_.nodes);
        request.capacity.emplace_back(name(place), static_cast<std::uint32_t>(1 + operator_.below(4)));
    }
    return request;
}

void Cluster::change_ring() {
    // If the nodes that join later have different settings, send requests to them too, to check that a plan does not
    // depend on the settings of the node that computes it.
    const auto place =
        static_cast<std::uint32_t>(operator_.below(storm_.other_settings ? posts_.size() : std::size_t{storm_.nodes}));
    const Machine& machine = *posts_[place]->machine;
    if (ring_busy_ || !machine.up() || machine.stopping() || machine.paused_until() > agenda_.now()) return;
    auto request = draw_ring_change(machine);
    // Check up() again, because draw_ring_change() may have wiped this very machine.
    if (!request || !machine.up()) return;
    if (plan_.machines && operator_.one_in(2)) name_whole_machines(*request);
    send_ring_request(place, *request, [this, place, request = *request](const OwnedAnswer& answer) {
        ring_planned(place, request, answer);
    });
}

void Cluster::check_doubling(const server::RingRequest& request, const server::RingReport& plan) {
    planned_partitions_.insert(request.partitions);
    if (plan.partitions_then != request.partitions)
        complain(kit::text("a plan for ", request.partitions, " partitions has ", plan.partitions_then));
    if (is_outside(PluginKind::replicator, plan_.recipe.replicator)) return;
    for (const server::PlannedNode& node : plan.nodes)
        if (node.receives != 0) return complain("doubling the partitions moves data to " + node.name);
}

void Cluster::ring_planned(std::uint32_t place, const server::RingRequest& request, const OwnedAnswer& answer) {
    allows_loss_ = allows_loss_ || answer.failure.error.detail.find("data-loss") != std::string::npos;
    if (!answer.ring || answer.ring->nodes.empty() || !posts_[place]->machine->up() ||
        posts_[place]->machine->stopping())
        return;
    if (request.partitions != 0) check_doubling(request, *answer.ring);
    if (plan_.machines) check_leaving_machines(request, *answer.ring);
    if (!request.dead.empty()) check_given_up(*posts_[place]->machine);
    server::RingRequest commit;
    commit.action = server::RingRequest::Action::commit;
    commit.plan = answer.ring->plan;
    // Sometimes send the commit twice, to check that a plan is committed only once.
    auto done = std::make_shared<int>(0);
    for (int times = operator_.one_in(4) ? 2 : 1; times > 0; --times)
        send_ring_request(place, commit, [this, done, is_other = request.dead.empty()](const OwnedAnswer& told) {
            if (healed_ && buried_ && is_other) note_begun(told);
            if (told.kind == OwnedAnswer::Kind::reply && ++*done > 1) complain("a plan was committed twice");
        });
}

/// Injects a fault into a machine that has not yet learned of `epoch`, to keep its cluster metadata outdated. The
/// machine is cut off, receives no gossip, is paused or crashes. Clients keep using it, and its responses must be
/// consistent with those of the nodes that have the new epoch.
void Cluster::strike(Epoch epoch) {
    if (healed_ || town_->behind || operator_.below(1'000'000) >= storm_.late_nodes) return;
    std::vector<std::size_t> others;
    for (std::size_t i = 0; i < posts_.size(); ++i)
        if (posts_[i]->machine->up() && posts_[i]->highest.value != 0 && posts_[i]->highest < epoch)
            others.push_back(i);
    if (others.empty()) return;
    const std::size_t place = others[operator_.below(others.size())];
    const auto half = static_cast<std::uint64_t>(storm_.late_most.us / 2);
    const Duration length{static_cast<std::int64_t>(half + operator_.below(half))};
    town_->behind = place;
    agenda_.in(length, [this] { town_->behind.reset(); });
    std::vector<std::pair<std::size_t, std::size_t>> ways;
    switch (operator_.below(8)) {
        case 0:
            // In memory, a write survives only if its replicas are rebuilt before the next one crashes.
            if (!persistent_ && std::ranges::any_of(posts_, [](const auto& post) {
                    return !post->machine->up() || post->machine->gaps_milli() != 0;
                }))
                return posts_[place]->machine->pause(length);
            return posts_[place]->machine->crash(static_cast<Loss>(operator_.below(3)));
        case 1:
            return posts_[place]->machine->pause(length);
        case 2:
        case 3:
            for (std::size_t i = 0; i < posts_.size(); ++i)
                if (i != place) ways.insert(ways.end(), {{i, place}, {place, i}});
            return part(ways, length, false);
        default:
            network_->deafen(place, true);
            agenda_.in(length, [this, place] { network_->deafen(place, false); });
    }
}

/// After the faults have ended, resumes a paused rebalancing or force-removes a dead node, so that the ring settles.
void Cluster::resume_ring() {
    const std::string moves = moving();
    const std::uint32_t place = buried_ == 0 ? 1 : 0;
    const Machine& asked = *posts_[place]->machine;
    if (bury() || moves.empty() || ring_busy_ || !asked.up() || asked.stopping()) return;
    server::RingRequest ask;
    ask.action = asked.move().paused ? server::RingRequest::Action::resume : server::RingRequest::Action::status;
    send_ring_request(place, ask, [this](const OwnedAnswer& answer) {
        if (answer.ring) move_waits_for_ = answer.ring->waits_for;
    });
}

std::string Cluster::moving() const {
    for (const auto& post : posts_) {
        if (!post->machine->up() || !post->machine->moves()) continue;
        return kit::text("n", post->machine->place(), " knows of partitions that move; the last time it said that ",
                         move_waits_for_.empty() ? "nothing is in the way" : move_waits_for_);
    }
    return {};
}

}  // namespace ashlar::sim
