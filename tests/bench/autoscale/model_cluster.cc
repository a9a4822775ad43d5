#include "model_cluster.h"

#include <algorithm>
#include <cmath>

#include "kit/invariant.h"

namespace ashlar::bench {
namespace {

using State = Machine::State;

constexpr double capacity_while_moving = 0.9;

}  // namespace

ModelCluster::ModelCluster(const Model& model, std::int32_t nodes, std::int32_t first_number) : model_(model) {
    for (std::int32_t i = 0; i < nodes; ++i)
        machines_.push_back(
            {"node-" + std::to_string(i + first_number), "r" + std::to_string(i % model.racks), State::member});
}

std::vector<std::string> ModelCluster::names(State state) const {
    std::vector<std::string> out;
    for (const Machine& machine : machines_)
        if (machine.state == state) out.push_back(machine.name);
    return out;
}

std::int32_t ModelCluster::serving() const {
    return static_cast<std::int32_t>(std::ranges::count_if(machines_, &Machine::serves));
}

void ModelCluster::pass(std::int64_t seconds, double load) {
    const auto time = static_cast<double>(seconds);
    // With a rack for each of the three replicas, every rack serves a third of the load, so the smallest one limits
    // all.
    double nodes = serving();
    for (std::int32_t rack = 0; model_.racks == 3 && rack < 3; ++rack) {
        const auto serves_rack = [rack](const Machine& one) {
            return one.serves() && one.rack == "r" + std::to_string(rack);
        };
        nodes = std::min(nodes, 3.0 * static_cast<double>(std::ranges::count_if(machines_, serves_rack)));
    }
    const double capacity = nodes * (moves() ? capacity_while_moving : 1);
    served_load_ = std::min(load, capacity);
    utilisation_ = served_load_ / capacity * nodes / serving();
    machine_seconds_ += time * static_cast<double>(machines_.size());
    if (load > capacity) overloaded_seconds_ += time;
    const auto moving_s = static_cast<double>(std::clamp<std::int64_t>(moves_until_ - now_, 0, seconds));
    moved_bytes_ += moving_s * model_.moved_bytes_a_second * static_cast<double>(moving_nodes_);

    const bool did_move = moves();
    now_ += seconds;
    if (did_move && !moves()) ++epoch_;
    for (Machine& machine : machines_) {
        if (machine.state == State::starting && machine.starts_at <= now_) machine.state = State::waiting;
        if (machine.state == State::joining && !moves()) machine.state = State::member;
        if (machine.state == State::leaving && !moves()) machine.state = State::left;
    }
}

void ModelCluster::request(const std::string& name, const std::string& rack) {
    if (std::ranges::count(machines_, name, &Machine::name) == 0)
        machines_.push_back({name, rack, State::starting, now_ + model_.machine_start_s});
}

void ModelCluster::release(const std::string& name) {
    std::erase_if(machines_, [&name](const Machine& machine) {
        kit::invariant(machine.name != name || !machine.is_in_ring(), "no machine is released while it holds data");
        return machine.name == name;
    });
}

void ModelCluster::move(const std::vector<std::string>& names, State from, State to) {
    kit::invariant(!moves() && !names.empty(), "only one plan runs at a time, and it changes something");
    for (const std::string& name : names) {
        const auto machine = std::ranges::find(machines_, name, &Machine::name);
        kit::invariant(machine != machines_.end() && machine->state == from, "a plan names only suitable machines");
        machine->state = to;
    }
    const auto nodes = static_cast<double>(std::ranges::count_if(machines_, &Machine::is_in_ring));
    moving_nodes_ = names.size();
    moves_since_ = now_;
    moves_until_ =
        now_ + std::max<std::int64_t>(std::llround(model_.data_bytes / nodes / model_.moved_bytes_a_second), 1);
    ++epoch_;
}

void ModelCluster::cancel() {
    if (names(State::leaving).empty()) return;
    for (Machine& machine : machines_)
        if (machine.state == State::leaving) machine.state = State::member;
    moves_until_ = now_ + (now_ - moves_since_);
    ++epoch_;
}

}  // namespace ashlar::bench
