// A scripted cluster of simulated machines that can be split in two. A machine is identified by its index (place). The
// seed decides the timing, the message loss and the ring. Each method runs the simulation until its effect is complete.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "machine.h"

namespace ashlar::sim {

class SplitStage {
public:
    using Places = std::vector<std::size_t>;

    /// ASHLAR_SIM_VERBOSE=1 prints every event.
    SplitStage(std::size_t nodes, std::uint64_t seed, Sabotage sabotage);

    Machine& at(std::size_t place) { return *machines_[place]; }
    void wait(Duration length) { agenda_.run(agenda_.now() + length); }
    bool wait_until(Duration most, const std::function<bool()>& is_so);
    /// Cuts the first `count` machines off from the others, or joins them again.
    void split(std::size_t count, bool is_cut);

    OwnedAnswer administer(std::size_t place, port::AdminRequest order);
    /// Creates a table with a replica on every machine, unless `replicas` is given.
    OwnedAnswer create_table(std::size_t place, const std::string& name, View resolver = {},
                             std::uint32_t replicas = 0);
    bool has_table(std::size_t place, const std::string& name);
    /// Force-removes the machines in `dead` through the machine at `place`, and returns the plan's warnings.
    std::string force_remove(std::size_t place, const Places& dead);
    void wait_for_move(std::size_t place);

    /// Overwrites the key, or removes it if `value` is empty. Returns whether the write was acknowledged.
    bool write(std::size_t place, const std::string& table, const Bytes& key, const Bytes& value, Level level);
    /// Returns the values of the key, or the error in angle brackets.
    std::string read(std::size_t place, const std::string& table, const Bytes& key, Level level);

    /// Records `what` as the run's failure if `is_so` is false and nothing has failed before.
    void expect(bool is_so, const std::string& what);
    const std::string& complaint() const { return complaint_; }

    /// Returns true to drop a message that has arrived at a machine.
    std::function<bool(std::size_t to, NodeId from, const wire::Message&)> intercepts;

private:
    OwnedAnswer ask(std::size_t place, OwnedOrder order);

    Agenda agenda_;
    Trace trace_;
    Swarm swarm_;
    Storm storm_;
    Network network_;
    std::vector<std::unique_ptr<Machine>> machines_;
    std::string complaint_;
};

}  // namespace ashlar::sim
