// The part of Cluster that runs the logic of `ashlar cluster autoscale` under a load that rises and falls, while the
// other faults continue.
//
// Every scaling step is checked against the safety rules. Once the faults have ended and the load is steady, the
// cluster's size must fit the load.
#include <algorithm>

#include "cluster.h"
#include "kit/text.h"
#include "member/down_verdict.h"
#include "scaling.h"
#include "server/admin_api/capacity_advice.h"

namespace ashlar::sim {
namespace {

using cli::autoscale::Step;

/// A client's pause between requests when the load equals the capacity of one node. Runs with --days use
/// `think_in_days`. The pause is much longer than a response takes, so it alone determines the request rate.
constexpr Duration think = seconds(1), think_in_days = seconds(8);
/// After this time, every node that is not cut off knows that a machine is down.
constexpr Duration known_down_within = seconds(30);
/// A simulated day, which is long enough for the cluster to grow and shrink.
constexpr Duration day = seconds(400);
constexpr Duration fits_within = seconds(3600);
/// With --days, each kind of fault occurs at most this often, and at most 2% of the frames are lost.
constexpr Duration fault_in_days_every = seconds(300);
constexpr std::uint64_t loss_in_days_most = 20'000;

/// Returns the nodes as `ashlar status` would report them.
std::vector<thrift::NodeStanding> standings(const Machine& machine) {
    std::vector<thrift::NodeStanding> out;
    const node::Facts facts = machine.node()->facts();
    for (const member::MemberStatus& standing : facts.standings) {
        thrift::NodeStanding& node = out.emplace_back();
        node.name = standing.entry->name;
        node.datacentre = standing.entry->datacentre;
        node.rack = standing.entry->rack;
        node.state = member::name_of(standing.state);
        node.epoch = static_cast<std::int64_t>(standing.entry->epoch.value);
        node.member = machine.node()->ring().member(standing.entry->node) != nullptr;
        node.hints_kept = static_cast<std::int64_t>(standing.entry->hints);
        const auto owed = facts.hints.find(standing.entry->node);
        node.hints_owed = owed == facts.hints.end() ? 0 : static_cast<std::int64_t>(owed->second.entries);
    }
    return out;
}

/// Injected bug: changes the advice so that the newest member is removed although another member is down.
void overlook_down(cli::autoscale::Seen& seen) {
    const thrift::NodeStanding* newest = nullptr;
    for (thrift::NodeStanding& node : seen.nodes) {
        node.hints_owed = 0;
        if (node.member && node.state != "down" && (newest == nullptr || newest->name < node.name)) newest = &node;
    }
    for (thrift::CapacityAdvice& advice : seen.advice) {
        if (advice.state != "blocked" || newest == nullptr) continue;
        advice.state = "ample";
        advice.leave = newest->name;
        advice.removable = {newest->name};
    }
}

std::uint64_t rounded_up(std::uint64_t amount, std::uint64_t of) {
    return (amount + of - 1) / of;
}

}  // namespace

std::uint64_t Tide::at(Instant now) const {
    if (last) return *last;
    const auto half = static_cast<std::uint64_t>(period.us / 2);
    const std::uint64_t part = static_cast<std::uint64_t>(now.us) % (2 * half);
    return low + (high - low) * (part < half ? part : 2 * half - part) / half;
}

Scaling::Scaling(SeededRandom random, std::uint32_t founders) {
    least = founders;
    most = founders + 3;
    tide.low = 200 + random.below(founders * 500);
    tide.high = tide.low + random.below(most * 600 - tide.low);
    tide.period = seconds(static_cast<std::int64_t>(60 + random.below(600)));
    rules.least = least;
    rules.short_for = seconds(10);
    rules.ample_for = seconds(20);
    rules.machine_time = Duration{0};
    const cli::autoscale::Rules limits{static_cast<std::int32_t>(most), static_cast<std::int32_t>(least), true, 0};
    operators.assign(random.one_in(3) ? 2 : 1, {cli::autoscale::Autoscale(limits)});
}

void Cluster::draw_scaling() {
    SeededRandom random(plan_.seed ^ 0x7363616c65);
    if (storm_.nodes < 3) storm_.nodes = 3;
    storm_.replicas = std::min(std::max(storm_.replicas, 2u), 3u);
    keep_to_one_site(storm_);
    scaling_ = std::make_unique<Scaling>(random, storm_.nodes);
    if (plan_.days != 0) {
        scaling_->tide = {400 * storm_.nodes, 550 * scaling_->most, day, {}};
        plan_.length = Duration{day.us * plan_.days};
        // Make faults rare, so that each rebalancing can finish within a simulated day.
        for (Duration* every : {&swarm_.crash_every, &swarm_.clean_stop_every, &swarm_.clock_jump_every,
                                &storm_.partition_every, &storm_.pause_every, &storm_.slow_every})
            if (every->us != 0) *every = std::max(*every, fault_in_days_every);
        storm_.loss = std::min(storm_.loss, loss_in_days_most);
        // Use many keys to keep the checker fast, because it compares each read with all writes of its key.
        swarm_.keys = 200;
    }
    // Provide twice as many spare machines as the cluster may add, because two autoscalers may each request machines.
    storm_.newcomers = 2 * (scaling_->most - storm_.nodes);
    // Disable the faults that only a human operator could resolve.
    for (const char* kind : {"cut_site", "older", "death", "blackout", "other_settings", "replicator", "alter", "wipe",
                             "rot", "rollback", "absence", "full"})
        switch_off(kind, swarm_, storm_);
    storm_.ring_change_every = Duration{0};
    // In half of the seeds, crashed nodes stay down long enough for the autoscaler to see them as down.
    if (random.one_in(2)) storm_.down_most = std::max(storm_.down_most, seconds(90));
    storm_.link_delay_max = std::min(storm_.link_delay_max, milliseconds(5));
    swarm_.clients = std::max(swarm_.clients, 4u);
    swarm_.limits.background_backoff_p99 = seconds(60);  // Simulated delays must not throttle rebalancing.
}

/// Returns how busy a machine is, in thousandths. The members share the load equally.
std::uint32_t Cluster::busy_milli(std::uint32_t place) const {
    if (agreed_.empty() || !is_member(*posts_[place])) return 1;
    const std::uint64_t nodes = agreed_.rbegin()->second.ring.members.size();
    return static_cast<std::uint32_t>(std::clamp<std::uint64_t>(scaling_->tide.at(agenda_.now()) / nodes, 1, 1000));
}

/// Called when a node adopts a new epoch. Records the time if that epoch ends a rebalancing.
void Cluster::note_move() {
    const ledger::Agreed* agreed = newest();
    if (agreed == nullptr || agreed->epoch() <= scaling_->newest) return;
    scaling_->newest = agreed->epoch();
    const bool moves = agreed->move.any();
    if (std::exchange(scaling_->moves, moves) && !moves) scaling_->changed_at = agenda_.now();
}

void Cluster::look_at_load() {
    for (auto& post : posts_)
        if (post->machine->up()) post->up_at = agenda_.now();
    const Duration full = plan_.days == 0 ? think : think_in_days;
    swarm_.think = Duration{full.us * 1000 / static_cast<std::int64_t>(scaling_->tide.at(agenda_.now()))};
    for (std::size_t i = 0; i < scaling_->operators.size(); ++i) {
        const auto place = static_cast<std::uint32_t>(operator_.below(storm_.nodes));
        Machine& machine = *posts_[place]->machine;
        if (scaling_->operators[i].is_busy || !machine.up() || machine.stopping() ||
            machine.paused_until() > agenda_.now())
            continue;
        server::ChangeRing order;
        order.ring.action = server::RingRequest::Action::advice;
        order.ring.rules = scaling_->rules;
        machine.administer({std::move(order)}, [this, place, i](const OwnedAnswer& answer) {
            if (answer.ring && posts_[place]->machine->up()) advised(i, place, *answer.ring);
        });
    }
}

void Cluster::advised(std::size_t who, std::uint32_t place, const server::RingReport& report) {
    const Machine& machine = *posts_[place]->machine;
    cli::autoscale::Seen seen{
        {}, standings(machine), machine.moves(), static_cast<std::int64_t>(machine.node()->ring().epoch.value)};
    for (const server::CapacityAdvice& advice : report.advice) {
        trace_.note(agenda_.now(), "n", place, " advises: ", advice.sentence);
        scaling_->is_uneven = advice.state == server::CapacityAdvice::State::uneven;
        seen.advice.push_back(server::thrift_advice(advice));
    }
    if (plan_.recipe.sabotage == Sabotage::shrink_while_down) overlook_down(seen);
    for (const Step& step : scaling_->operators[who].next.next(seen, agenda_.now().us / 1'000'000)) {
        trace_.note(agenda_.now(), "operator ", who, " at n", place, ": ", step.sentence);
        if (step.kind == Step::Kind::add) hire(who, step.nodes.front());
        if (step.kind == Step::Kind::remove) {
            let_go(step.nodes.front());
            scaling_->operators[who].next.returned(step.nodes.front(), true, agenda_.now().us / 1'000'000);
        }
        if (step.kind == Step::Kind::join || step.kind == Step::Kind::leave || step.kind == Step::Kind::cancel)
            change_size(who, place, step);
    }
}

/// Simulates the autoscaler's command for adding a machine, which takes a while and sometimes fails.
void Cluster::hire(std::size_t who, const std::string& name) {
    const Duration takes = milliseconds(static_cast<std::int64_t>(100 + operator_.below(8'000)));
    const bool fails = operator_.one_in(8);
    agenda_.in(takes, [this, who, name, fails] {
        auto post = std::ranges::find_if(posts_, [&](const auto& one) { return one->machine->name() == name; });
        if (plan_.recipe.sabotage == Sabotage::hire_twice)
            post = std::ranges::find_if(posts_, [&](const auto& one) { return one->is_returned; });
        const bool works = !fails && post != posts_.end();
        if (works && (*post)->is_returned) {
            (*post)->is_returned = false;
            (*post)->machine->start();
        }
        // Count the running machines, except those whose node has left the ring and which are about to be released.
        const auto paid = std::ranges::count_if(posts_, [this](const auto& one) {
            return !one->is_returned && (is_member(*one) || one->highest.value == 0);
        });
        if (static_cast<std::size_t>(paid) > scaling_->most)
            complain(kit::text(paid, " machines run, and --most is ", scaling_->most));
        scaling_->operators[who].next.added(name, works, "with exit code 1", agenda_.now().us / 1'000'000);
    });
}

void Cluster::let_go(const std::string& name) {
    const auto post = std::ranges::find_if(posts_, [&](const auto& one) { return one->machine->name() == name; });
    if (post == posts_.end() || (*post)->is_returned) return;
    if (is_member(**post)) return complain(name + " is returned, and is a member");
    (*post)->is_returned = true;
    (*post)->machine->wipe();
}

void Cluster::change_size(std::size_t who, std::uint32_t place, const Step& step) {
    server::RingRequest request;
    request.action =
        step.kind == Step::Kind::cancel ? server::RingRequest::Action::cancel : server::RingRequest::Action::plan;
    if (step.kind == Step::Kind::join) request.join = step.nodes;
    if (step.kind == Step::Kind::leave) request.leave = step.nodes;
    bool& is_busy = scaling_->operators[who].is_busy;
    is_busy = true;
    send_ring_request(place, request, [this, who, place, step, &is_busy](const OwnedAnswer& planned) {
        is_busy = false;
        if (!planned.ring || planned.ring->plan == 0 || !posts_[place]->machine->up()) return;
        is_busy = true;
        server::RingRequest commit;
        commit.action = server::RingRequest::Action::commit;
        commit.plan = planned.ring->plan;
        send_ring_request(place, commit, [this, who, step, &is_busy](const OwnedAnswer& begun) {
            is_busy = false;
            if (begun.kind != OwnedAnswer::Kind::reply) return;
            if (begun.ring) scaling_->operators[who].next.agreed(static_cast<std::int64_t>(begun.ring->epoch.value));
            judge(step);
            if (step.kind != Step::Kind::leave) return;
            for (const std::string& node : step.nodes) scaling_->operators[who].next.leaves(node);
        });
    });
}

/// Checks a scaling step that was committed. It must not undo the previous step too soon, take the cluster's size
/// outside its limits, or remove a node while another is down.
void Cluster::judge(const Step& step) {
    const bool grows = step.kind == Step::Kind::join;
    const Duration wait = grows ? scaling_->rules.short_for : scaling_->rules.ample_for;
    const Duration passed = agenda_.now() - scaling_->changed_at;
    if (scaling_->plans++ != 0 && grows != scaling_->grew && passed < wait)
        complain(kit::text("the cluster ", grows ? "grows" : "shrinks", " ", passed.us / 1'000'000,
                           " s after it has done the opposite"));
    scaling_->grew = grows;
    scaling_->changed_at = agenda_.now();
    const std::size_t nodes = agreed_.rbegin()->second.ring.members.size();
    if (nodes < scaling_->least || nodes > scaling_->most)
        complain(kit::text("a ring of ", nodes, " nodes was planned"));
    if (grows) return;
    for (const auto& post : posts_)
        if (is_member(*post) && !post->machine->up() && agenda_.now() - post->up_at > known_down_within)
            complain(kit::text(step.nodes.front(), " leaves while ", post->machine->name(), " is down"));
}

/// Whether the cluster has as many nodes as the load needs, and no more.
bool Cluster::fits() const {
    if (agreed_.empty()) return false;
    const std::uint64_t nodes = agreed_.rbegin()->second.ring.members.size();
    // Round the load per node down, as the nodes do when they report it.
    const std::uint64_t load = *scaling_->tide.last / nodes * nodes;
    const std::uint64_t need = std::min<std::uint64_t>(rounded_up(load, scaling_->rules.load_milli), scaling_->most);
    const std::uint64_t enough = rounded_up(load, scaling_->rules.load_milli * 8 / 10);
    // If all requests are for one key, the advice is right that more nodes would not help.
    const bool has_hot_key = swarm_.keys == 1 && scaling_->is_uneven;
    return (need <= nodes || has_hot_key) && nodes <= std::max<std::uint64_t>(enough, scaling_->least);
}

/// Ends the faults, keeps the load steady, and waits until the cluster has the right size.
void Cluster::find_size() {
    if (scaling_->plans < plan_.days * std::uint64_t{2})
        complain(kit::text("only ", scaling_->plans, " changes of the size in ", plan_.days, " days"));
    healed_ = true;
    network_->heal();
    for (auto& post : posts_) post->machine->heal();
    start_all();
    scaling_->tide.last = scaling_->tide.at(agenda_.now());
    const Instant until = agenda_.now() + fits_within;
    while (!wrong() && agenda_.now() < until && (!fits() || scaling_->moves)) {
        // An engine that failed just before the faults ended still needs a restart, or rebalancing would wait for it.
        for (auto& post : posts_)
            if (post->machine->up() && post->machine->writes_stopped()) {
                watch();
                start_all();
            }
        look_at_load();
        resume_ring();
        agenda_.run(agenda_.now() + seconds(1));
    }
    if (!wrong() && !fits())
        complain(kit::text("after ", fits_within.us / 60'000'000, " min the ring has ",
                           agreed_.empty() ? 0 : agreed_.rbegin()->second.ring.members.size(), " nodes for a load of ",
                           *scaling_->tide.last, " milli; ", moving()));
}

}  // namespace ashlar::sim
