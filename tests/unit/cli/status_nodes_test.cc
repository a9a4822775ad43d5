#include "commands/status_nodes.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace ashlar::cli {
namespace {

thrift::StatusResponse healthy_cluster(int nodes) {
    thrift::StatusResponse out;
    out.epoch = 1;
    for (int n = 0; n < nodes; ++n) {
        thrift::NodeStanding& node = out.nodes.emplace_back();
        node.node = node.name = "<" + std::to_string(n) + ">";
        node.state = "alive";
        node.member = true;
        node.disk = "enough";
    }
    return out;
}

std::string printed_nodes(const thrift::StatusResponse& status, bool all = false) {
    testing::internal::CaptureStdout();
    {
        Output out;
        print_nodes(status, all, out);
    }
    return testing::internal::GetCapturedStdout();
}

TEST(StatusNodes, MoreThanFiftyHealthyNodesAreSummarisedUnlessAllAreRequested) {
    EXPECT_EQ(std::ranges::count(printed_nodes(healthy_cluster(50)), '\n'), 51);
    EXPECT_EQ(std::ranges::count(printed_nodes(healthy_cluster(51), true), '\n'), 52);
    EXPECT_EQ(printed_nodes(healthy_cluster(51)),
              "all 51 nodes are alive and healthy (ashlar status --all lists every node)\n");
}

TEST(StatusNodes, ALargeClusterListsEveryUnhealthyNodeAndSummarisesTheRest) {
    thrift::StatusResponse status = healthy_cluster(1000);
    status.nodes[0].state = "down";
    status.nodes[1].state = "slow";
    status.nodes[2].member = false;
    status.nodes[3].accused_by = {"another"};
    status.nodes[4].refilling_milli = 1;
    status.nodes[5].hints_owed = 1;
    status.nodes[6].disk = "nearly full";
    status.nodes[7].heard_ms_ago = -1;
    const std::string text = printed_nodes(status);
    for (std::size_t n = 0; n < 10; ++n) EXPECT_EQ(text.find(status.nodes[n].name) != std::string::npos, n < 8) << n;
    EXPECT_NE(text.find("disk nearly full"), std::string::npos);
    EXPECT_NE(text.find("992 of 1,000 nodes are alive and healthy"), std::string::npos) << text;
}

}  // namespace
}  // namespace ashlar::cli
