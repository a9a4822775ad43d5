// A model of a cluster's machines, data and capacity, on which scaling policies run in virtual time.
//
// Load is measured in nodes: a load of 1 keeps one node fully busy. Each joining or leaving node moves data at a
// fixed rate, which costs the cluster a tenth of its capacity, and a new node helps only afterwards.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace ashlar::bench {

struct Model {
    double data_bytes = 60e9;  ///< Including replicas.
    std::int32_t min_nodes = 3;
    std::int32_t max_nodes = 24;
    std::int32_t racks = 1;
    bool is_disk_bound = false;  ///< The bottleneck is a volume with a provisioned read rate instead of the processor.
    double moved_bytes_a_second = 60e6;  ///< For each joining or leaving node.
    std::int64_t machine_start_s = 300;
};

struct Machine {
    enum class State : std::uint8_t { starting, waiting, joining, member, leaving, left };
    std::string name;
    std::string rack;
    State state = State::starting;
    std::int64_t starts_at = 0;

    bool serves() const { return state == State::member || state == State::leaving; }
    bool is_in_ring() const { return serves() || state == State::joining; }
};

class ModelCluster {
public:
    /// The first `nodes` members are named node-N, counting from `first_number`.
    ModelCluster(const Model& model, std::int32_t nodes, std::int32_t first_number);

    /// Advances the time by `seconds`, during which clients offer `load`.
    void pass(std::int64_t seconds, double load);

    void request(const std::string& name, const std::string& rack);
    void release(const std::string& name);
    /// Begins a rebalancing in which waiting machines join, or members leave.
    void join(const std::vector<std::string>& names) { move(names, Machine::State::waiting, Machine::State::joining); }
    void leave(const std::vector<std::string>& names) { move(names, Machine::State::member, Machine::State::leaving); }
    /// Keeps the leaving nodes. Moving their data back takes as long as it has moved so far.
    void cancel();

    const Model& model() const { return model_; }
    const std::vector<Machine>& machines() const { return machines_; }
    std::vector<std::string> names(Machine::State state) const;
    std::int32_t serving() const;
    std::int64_t now() const { return now_; }
    std::int64_t epoch() const { return epoch_; }
    bool moves() const { return now_ < moves_until_; }
    /// The utilisation of the serving nodes as they would measure it, so at most 1.
    double utilisation() const { return utilisation_; }
    double served_load() const { return served_load_; }

    double machine_seconds() const { return machine_seconds_; }
    double overloaded_seconds() const { return overloaded_seconds_; }
    double moved_bytes() const { return moved_bytes_; }

private:
    void move(const std::vector<std::string>& names, Machine::State from, Machine::State to);

    Model model_;
    std::vector<Machine> machines_;
    std::int64_t now_ = 0, epoch_ = 1;
    std::int64_t moves_since_ = 0, moves_until_ = 0;
    std::size_t moving_nodes_ = 0;
    double utilisation_ = 0, served_load_ = 0;
    double machine_seconds_ = 0, overloaded_seconds_ = 0, moved_bytes_ = 0;
};

class Policy {
public:
    /// A policy measures the cluster at the first interval, and acts at the second.
    static constexpr std::int64_t measures_every_s = 5, acts_every_s = 15;

    virtual ~Policy() = default;
    virtual void measure(const ModelCluster&) {}
    virtual void act(ModelCluster&) {}
};

}  // namespace ashlar::bench
