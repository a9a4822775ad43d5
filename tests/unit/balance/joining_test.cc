// Nodes join a cluster that serves clients: no request fails, nothing is lost, and the data moves.
#include <gtest/gtest.h>

#include "test_cluster.h"

namespace ashlar::test {
namespace {

std::string key_of(int i) {
    return "key " + std::to_string(i);
}

/// Writes and reads a key every 100 ms until the rebalancing has finished.
void serve_until_settled(TestCluster& cluster, std::uint32_t nodes, std::uint32_t newcomer) {
    int done = 0;
    for (int i = 0; i < 400; ++i) {
        const std::uint32_t node = 1 + static_cast<std::uint32_t>(i) % nodes;
        const std::string key = key_of(i % 50);
        const std::string value = "value " + std::to_string(i);
        port::Request put = TestNode::put_request(key, value);
        put.item.overwrite = true;
        put.strict = true;
        const Answer stored = cluster.call(node, put);
        ASSERT_TRUE(stored.ok()) << i << " at " << node << ": " << stored.value();
        port::Request get = TestNode::order_of(port::Call::get, key);
        get.strict = true;
        const std::uint32_t reader = 1 + static_cast<std::uint32_t>(i * 7) % nodes;
        ASSERT_EQ(cluster.call(reader, get).value(), value) << i << " at " << reader;
        cluster.run(milliseconds(100));
        const bool is_in = cluster.at(newcomer).node->ring().member(NodeId{newcomer}) != nullptr;
        done = is_in && cluster.is_settled(1) ? done + 1 : 0;
        if (done > 10) return;
    }
    FAIL() << "data still moves: epoch " << cluster.at(1).node->ring().epoch.value;
}

TEST(Joining, NoRequestFailsAndNoKeyIsLostWhileANodeJoins) {
    ClusterOptions options;
    options.by_claims = true;
    TestCluster cluster(options);
    for (int i = 0; i < 50; ++i) ASSERT_TRUE(cluster.put(1, key_of(i), "first").ok());
    const std::uint32_t newcomer = cluster.add();
    serve_until_settled(cluster, 3, newcomer);
    if (HasFatalFailure()) return;
    for (std::uint32_t node = 1; node <= 4; ++node) {
        EXPECT_EQ(cluster.at(node).node->ring().members.size(), 4u);
        for (int i = 0; i < 50; ++i)
            EXPECT_EQ(cluster.get(node, key_of(i), all).value().substr(0, 6), "value ") << node;
    }
    std::size_t here = 0;
    for (int i = 0; i < 50; ++i) here += held(cluster, newcomer, key_of(i)) != "(none)" ? 1 : 0;
    EXPECT_GT(here, 20u) << "it owns its share";
}

}  // namespace
}  // namespace ashlar::test
