// The part of Cluster in which consecutive nodes share a physical machine, and go down together with it.
//
// The run checks the placement of replicas independently of the kernel's own calculation, by switching one machine off.
// The other machines must still have a quorum of the replicas of every key.
#include <algorithm>
#include <set>

#include "cluster.h"
#include "kit/machine_word.h"
#include "kit/text.h"

namespace ashlar::sim {

std::string Cluster::machine_of(std::size_t place) {
    return kit::text("box", place / nodes_a_machine);
}

/// Returns the rack of a node's machine. Half of the seeds have one rack and the others two. That is fewer racks than
/// replicas, so spreading replicas over racks is not enough to put them on different machines.
std::string Cluster::rack_of_machine(std::size_t place) const {
    return kit::text("rack", plan_.seed % 2 == 0 ? 0 : place / nodes_a_machine % 2);
}

void Cluster::seat_on_machine(std::uint32_t place, Seat& seat) const {
    seat.rack = rack_of_machine(place);
    seat.machine = machine_of(place);
    for (std::uint32_t i = 0; i < storm_.nodes + storm_.newcomers; ++i) {
        if (machine_of(i) == seat.machine) ++seat.machine_nodes;
        if (i < storm_.nodes) seat.founders_machines.push_back(machine_of(i));
    }
}

std::vector<Machine*> Cluster::nodes_beside(std::size_t place) const {
    std::vector<Machine*> out;
    for (std::size_t i = 0; i < posts_.size(); ++i)
        if (machine_of(i) == machine_of(place)) out.push_back(posts_[i]->machine.get());
    return out;
}

void Cluster::crash_machine() {
    const std::size_t place = random_.below(posts_.size());
    const auto loss = static_cast<Loss>(random_.below(3));
    trace_.note(agenda_.now(), "machine ", machine_of(place), " goes down");
    for (Machine* node : nodes_beside(place))
        if (node->up()) node->crash(loss);
}

/// Rewrites a request so that it adds or removes whole machines instead of single nodes. Nodes that share a machine
/// with an original member are still listed individually, because the original members never leave.
void Cluster::name_whole_machines(server::RingRequest& request) const {
    for (std::vector<std::string>* names : {&request.join, &request.leave}) {
        std::set<std::string> words;
        for (const std::string& name : *names) {
            const std::size_t place = std::stoul(name.substr(1));
            const bool has_founder = machine_of(place) == machine_of(storm_.nodes - 1);
            words.insert(has_founder ? name : kit::machine_word(machine_of(place)));
        }
        names->assign(words.begin(), words.end());
    }
}

void Cluster::check_leaving_machines(const server::RingRequest& request, const server::RingReport& plan) {
    for (const server::PlannedNode& node : plan.nodes) {
        for (std::size_t place = 0; place < posts_.size(); ++place) {
            const std::string word = kit::machine_word(machine_of(place));
            // One plan may remove a machine's members and also add its waiting nodes. Only the added nodes may keep
            // data.
            const bool joins = node.held_now == 0 && std::ranges::count(request.join, word) != 0;
            if (node.name == kit::text("n", place) && node.held_then != 0 && !joins &&
                std::ranges::count(request.leave, word) != 0)
                complain(kit::text(word, " is to leave, and its ", node.name, " would keep data"));
        }
    }
}

void Cluster::let_machine_die() {
    constexpr int keys = 24;
    constexpr const char* value = "outlives a machine";
    std::set<std::string> machines;
    const std::vector<Post*> members = serving();
    for (const Post* post : members) machines.insert(machine_of(post->machine->place()));
    if (!persistent_ || storm_.replicas != 3 || machines.size() < 3) return;
    // Half of the seeds kill the last member's machine, to cover nodes that joined after the cluster formed.
    const std::uint32_t place = (plan_.seed / 2 % 2 == 0 ? members.back() : members.front())->machine->place();
    const auto is_elsewhere = [&](const Post* post) { return machine_of(post->machine->place()) != machine_of(place); };
    Machine& asked = *(*std::ranges::find_if(members, is_elsewhere))->machine;
    OwnedOrder order;
    order.call = port::Call::put;
    order.item.value = value;
    order.consistency = Consistency{Level::all, 0};
    for (int number = 0; number < keys; ++number) {
        order.item.key = kit::text(number, " before a machine died");
        if (const OwnedAnswer put = ask(asked, order); put.kind != OwnedAnswer::Kind::reply)
            return complain("a write fails after the faults have ended: " + put.failure.error.detail);
    }
    // Setting `is_returned` on the crashed nodes keeps the simulator from restarting them during the check.
    std::vector<Post*> dead;
    for (Post* post : members)
        if (!is_elsewhere(post)) dead.push_back(post);
    for (Post* post : dead) {
        post->is_returned = true;
        post->machine->crash(Loss::nothing);
    }
    agenda_.run(agenda_.now() + seconds(20));
    for (int number = 0; number < keys && !wrong(); ++number) {
        OwnedOrder read;
        read.item.key = kit::text(number, " before a machine died");
        read.consistency = Consistency{Level::quorum, 0};
        read.strict = true;
        const OwnedAnswer got = ask(asked, read);
        if (got.kind != OwnedAnswer::Kind::reply || std::ranges::count(got.item.values, value) == 0)
            complain(kit::text("only machine ", machine_of(place),
                               " is down, and two owners of a key cannot be read: ", got.failure.error.detail));
    }
    for (Post* post : dead) post->is_returned = false;
    start_all();
    quiet_since_ = agenda_.now();
    if (!wrong()) settle();
}

}  // namespace ashlar::sim
