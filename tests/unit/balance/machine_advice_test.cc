// Tests that the capacity advice counts and names whole machines if each machine runs several nodes.
#include <gtest/gtest.h>

#include "server/planning/capacity_advice.h"

namespace ashlar::balance {
namespace {

/// Machines named m1, m2 and so on, each with four nodes that hold 1 GB each.
struct Machines {
    explicit Machines(int count) {
        group.replicas = 3;
        for (int i = 0; i < 4 * count; ++i) {
            server::CapacityNode& node = group.nodes.emplace_back();
            node.name = "n" + std::to_string(i + 1);
            node.machine = "m" + std::to_string(i / 4 + 1);
            node.data_bytes = 1'000'000'000;
        }
    }
    server::CapacityAdvice after_an_hour(std::uint32_t busy_milli, std::uint64_t requests = 0) {
        server::CapacityHistory history;
        const std::uint32_t units = server::count_units(group);
        for (server::CapacityNode& node : group.nodes) node.busy_milli = busy_milli;
        for (Instant now{0}; now < Instant{0} + seconds(3600); now = now + server::CapacityHistory::pause)
            history.add(
                {.at = now + seconds(1000), .load_milli = std::uint64_t{busy_milli} * units, .requests = requests},
                units, false);
        return server::advise(group, history, rules);
    }
    server::CapacityGroup group;
    server::CapacityRules rules;
};

TEST(MachineAdvice, AdvisesAddingWholeMachines) {
    Machines three(3);
    EXPECT_EQ(three.after_an_hour(500).sentence, "3 machines are enough: 50% busy");
    three.group.waiting = {"machine:m4"};
    const server::CapacityAdvice advice = three.after_an_hour(700);
    EXPECT_TRUE(advice.counts_machines);
    EXPECT_EQ(std::pair(advice.have, advice.wanted), std::pair(3u, 4u));
    EXPECT_TRUE(advice.sentence.starts_with("scale up from 3 to 4 machines: 70% busy")) << advice.sentence;
    EXPECT_TRUE(advice.sentence.ends_with("ashlar cluster plan --join machine:m4")) << advice.sentence;
}

TEST(MachineAdvice, TheTargetRequestRateAppliesPerNodeAndNotPerMachine) {
    Machines three(3);
    three.rules.requests = 1000;
    EXPECT_EQ(three.after_an_hour(100, 12'000).wanted, 3u);
    const server::CapacityAdvice advice = three.after_an_hour(100, 18'000);
    EXPECT_EQ(advice.wanted, 5u);
    EXPECT_NE(advice.sentence.find("1500 req/s per node"), std::string::npos) << advice.sentence;
}

TEST(MachineAdvice, AdvisesRemovingAWholeMachineButKeepsAsManyMachinesAsReplicas) {
    const server::CapacityAdvice advice = Machines(4).after_an_hour(50);
    EXPECT_EQ(advice.removable, std::vector<std::string>{"machine:m4"});
    EXPECT_TRUE(advice.sentence.ends_with("move 4000 MB: ashlar cluster plan --leave machine:m4")) << advice.sentence;
    EXPECT_EQ(Machines(3).after_an_hour(50).state, server::CapacityAdvice::State::steady);
}

TEST(MachineAdvice, AdvisesForceRemovingAMachineOnlyWhenAllItsNodesAreDown) {
    Machines three(3);
    three.group.nodes[4].is_down = true;
    EXPECT_TRUE(three.after_an_hour(500).sentence.ends_with("--dead n5"));
    for (std::size_t i = 4; i < 8; ++i) three.group.nodes[i].is_down = true;
    EXPECT_TRUE(three.after_an_hour(500).sentence.ends_with("--dead machine:m2"));
}

}  // namespace
}  // namespace ashlar::balance
