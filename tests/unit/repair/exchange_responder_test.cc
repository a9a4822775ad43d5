// Tests how a node responds to the anti-entropy comparisons that other nodes start.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

/// The error texts of the responses that the node has sent to this address. A response without an error has an empty
/// text.
std::vector<std::string> answers_to(const TestNode& node, const std::string& address) {
    std::vector<std::string> out;
    for (const TestNode::Said& said : node.said) {
        wire::Message message;
        if (said.to != address || !wire::decode(said.message, message, said.protocol)) continue;
        if (const auto* response = std::get_if<wire::HashResponse>(&message)) out.emplace_back(response->fault.detail);
    }
    return out;
}

void ask(TestNode& node, const wire::Sender& from, TableId table) {
    wire::HashRequest request;
    request.table = table;
    request.epoch = node.node->ring().epoch;
    request.pieces = {TokenRange{}};
    const wire::Message question = request;
    node.step(port::Heard{from, port::Channel::background, &question});
    node.settle();
}

TEST(ExchangeResponder, AnswersAnUnknownNodesRequestsAsSoonAsGossipDeliversItsAddress) {
    TestCluster cluster(3);
    TestNode& node = cluster.at(1);
    const wire::Sender newcomer{NodeId{9}, 1};
    const TableId unknown{77};
    ask(node, newcomer, TableId{1});
    ask(node, newcomer, unknown);
    EXPECT_EQ(answers_to(node, "n9:9").size(), 0u);

    wire::RosterEntry entry = *node.node->facts().standings.back().entry;
    entry.node = newcomer.node;
    entry.incarnation = newcomer.incarnation;
    entry.name = "n9";
    entry.background_at = "n9:9";
    const wire::Message gossip = wire::GossipDelta{{entry}, {}};
    node.step(port::Heard{newcomer, port::Channel::background, &gossip});
    node.pass(milliseconds(200));
    node.step(port::Woken{});
    node.settle();
    ask(node, newcomer, unknown);
    const std::vector<std::string> answers = answers_to(node, "n9:9");
    ASSERT_EQ(answers.size(), 3u);
    EXPECT_NE(answers[2], "");
    EXPECT_EQ(answers[1], answers[2]) << "a response that had to wait must be the same as one that is sent at once";
}

}  // namespace
}  // namespace ashlar::test
