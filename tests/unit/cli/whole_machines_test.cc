// Tests the autoscaler with two nodes per machine, and how CPUs are divided among such nodes.
#include "autoscale/whole_machines.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "autoscale_scene.h"
#include "machine/cores.h"
#include "machine/node_files.h"
#include "test_folder.h"

namespace ashlar::cli::autoscale {
namespace {

/// A data centre with the machines east-1, east-2 and so on. Each machine's first node has the machine's name.
struct EastOfMachines {
    explicit EastOfMachines(int machines) {
        seen.advice.resize(1);
        advice().datacentre = "east";
        advice().counts_machines = true;
        set_advice("steady", machines, machines);
        for (int i = 1; i <= machines; ++i) start("east-" + std::to_string(i), 2, true);
    }
    thrift::CapacityAdvice& advice() { return seen.advice[0]; }
    void start(const std::string& machine, int nodes, bool member) {
        for (int i = 1; i <= nodes; ++i) {
            thrift::NodeStanding& node = seen.nodes.emplace_back();
            node.name = i == 1 ? machine : machine + "-n" + std::to_string(i);
            node.node = std::to_string(seen.nodes.size());
            node.machine = machine;
            node.state = "alive";
            node.datacentre = "east";
            node.rack = "r1";
            node.member = member;
            node.epoch = member ? 1 : 0;
        }
        if (!member && nodes == 2) advice().waiting.push_back("machine:" + machine);
    }
    void set_advice(const char* state, int have, int wanted) {
        advice().state = state;
        advice().have = have;
        advice().wanted = wanted;
    }
    void stop(std::size_t node) {
        seen.nodes[node].state = "down";
        seen.nodes[node].heard_ms_ago = 3'600'000;
        advice().down.push_back(seen.nodes[node].name);
        advice().state = "blocked";
    }
    std::vector<Step> next(Autoscale& scale, std::int64_t now) { return scale.next(WholeMachines(seen).seen(), now); }
    Seen seen{{}, {}, false, 1};
};

TEST(WholeMachines, NodesWithoutAMachineNameAreNotGrouped) {
    East east(3);
    east.add("spare", false);
    const WholeMachines machines(east.seen);
    EXPECT_EQ(machines.seen().nodes, east.seen.nodes);
    EXPECT_EQ(machines.seen().advice, east.seen.advice);
    EXPECT_EQ(machines.word_for("east-1"), "east-1");
}

TEST(WholeMachines, AMachineIsRequestedAndAddedOnceAllItsNodesAreWaiting) {
    EastOfMachines east(3);
    Autoscale scale(growing);
    east.set_advice("short", 3, 4);
    EXPECT_EQ(sentences(east.next(scale, 0)), "east needs 4 machines and has 3: requesting east-4 in rack r1\n");
    scale.added("east-4", true, "", 5);
    east.start("east-4", 1, false);
    EXPECT_EQ(sentences(east.next(scale, 10)), "");
    east.seen.nodes.pop_back();
    east.start("east-4", 2, false);
    const std::vector<Step> steps = east.next(scale, 20);
    ASSERT_EQ(sentences(steps), "east needs 4 machines and has 3: adding east-4\n");
    EXPECT_EQ(WholeMachines(east.seen).word_for(steps[0].nodes.at(0)), "machine:east-4");
}

TEST(WholeMachines, AMachineWhoseSecondNodeNeverAppearsIsReleased) {
    EastOfMachines east(3);
    Autoscale scale({.most = 9, .adds = true, .returns = true});
    east.set_advice("short", 3, 4);
    east.next(scale, 0);
    scale.added("east-4", true, "", 5);
    east.start("east-4", 1, false);
    EXPECT_NE(sentences(east.next(scale, 1000)).find("releasing machine east-4"), std::string::npos);
}

TEST(WholeMachines, ARemovedMachineIsReleasedOnceNoneOfItsNodesHoldsHints) {
    EastOfMachines east(4);
    Autoscale scale(growing);
    east.set_advice("ample", 4, 3);
    east.advice().leave = "machine:east-4";
    east.advice().removable = {"machine:east-4"};
    EXPECT_EQ(sentences(east.next(scale, 0)), "east needs only 3 machines: removing east-4\n");
    scale.leaves("east-4");
    east.set_advice("steady", 3, 3);
    east.seen.nodes[6].member = east.seen.nodes[7].member = false;
    east.seen.nodes[7].hints_kept = 1;
    EXPECT_EQ(sentences(east.next(scale, 10)), "");
    east.seen.nodes[7].hints_kept = 0;
    EXPECT_EQ(sentences(east.next(scale, 20)), "east-4 has left the cluster\n");
}

TEST(WholeMachines, AMachineIsReplacedOnlyWhenAllItsNodesAreDown) {
    EastOfMachines east(3);
    Autoscale scale({.most = 9, .replace_dead_after = 600});
    east.start("east-4", 2, false);
    east.stop(2);
    for (const Step& step : east.next(scale, 0)) EXPECT_EQ(step.kind, Kind::none) << step.sentence;
    east.stop(3);
    const Step step = east.next(scale, 10).back();
    EXPECT_EQ(step.dead, "east-2");
    EXPECT_EQ(step.nodes, std::vector<std::string>{"east-4"});
}

TEST(MachineCores, DividingCpusAmongNodesKeepsCoresAndSocketsTogether) {
    const TestFolder scratch;
    const std::string root = scratch / "root";
    // There are two sockets of two cores each. The cores' second threads are numbered after all first threads.
    for (unsigned processor = 0; processor < 8; ++processor) {
        const std::string folder = root + "/sys/devices/system/cpu/cpu" + std::to_string(processor) + "/topology/";
        std::filesystem::create_directories(folder);
        std::ofstream(folder + "physical_package_id") << processor % 4 / 2;
        std::ofstream(folder + "core_id") << processor % 2;
    }
    const std::vector<unsigned> processors = machine::by_nearness({0, 1, 2, 3, 4, 5, 6, 7}, root);
    EXPECT_EQ(machine::cores_of(processors, 0, 2), "0-1,4-5");
    EXPECT_EQ(machine::cores_of(processors, 1, 2), "2-3,6-7");
    EXPECT_EQ(machine::cores_of(processors, 3, 4), "3,7");
    EXPECT_EQ(machine::cores_of(processors, 0, 1), "");
    EXPECT_EQ(machine::cores_of(processors, 0, 5), "") << "fewer than two for each";
}

TEST(MachineCores, SuggestsOneNodePerFourCpusIfMemoryAllows) {
    constexpr std::uint64_t gibibyte = 1 << 30;
    EXPECT_EQ(machine::suggested_nodes(2, 64 * gibibyte), 1u);
    EXPECT_EQ(machine::suggested_nodes(6, 64 * gibibyte), 2u);
    EXPECT_EQ(machine::suggested_nodes(64, 64 * gibibyte), 16u);
    EXPECT_EQ(machine::suggested_nodes(64, 3 * gibibyte), 3u);
    EXPECT_EQ(machine::suggested_nodes(64, gibibyte / 2), 1u);
}

}  // namespace
}  // namespace ashlar::cli::autoscale
