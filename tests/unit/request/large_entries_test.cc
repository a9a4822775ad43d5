// Entries with siblings of several MiB: which of them travel between nodes, and which writes are refused because they
// would grow too large.
#include <gtest/gtest.h>

#include <array>

#include "kit/text.h"
#include "request/memory_pools.h"
#include "test_cluster.h"
#include "wire/frame.h"

namespace ashlar::test {
namespace {

constexpr std::size_t mib = 1024 * 1024;

ClusterOptions large_cast() {
    ClusterOptions cast;
    cast.limits.entry_bytes = 4 * mib;
    cast.limits.page_bytes = 64 * mib;
    cast.limits.scan_bytes = 256 * mib;
    return cast;
}

/// Sends ten copies of the request while the replicas' responses are delayed, and returns how many succeed.
std::size_t admitted_of_ten(TestCluster& cluster, const port::Request& request, const char* delayed) {
    cluster.hold_back(delayed);
    std::array<port::Ticket, 10> tickets;
    for (port::Ticket& ticket : tickets) ticket = cluster.at(1).send(request);
    cluster.run(milliseconds(10));
    cluster.let_go();
    cluster.run(milliseconds(100));
    std::size_t admitted = 0;
    for (const port::Ticket ticket : tickets) {
        const Answer answer = cluster.at(1).take(ticket).value();
        admitted += answer.ok() ? 1 : 0;
        EXPECT_TRUE(answer.ok() || (answer.failure->error.code == Code::overloaded && answer.failure->retry_safe));
    }
    return admitted;
}

TEST(LargeEntries, AreReadAndScannedThroughEveryNode) {
    TestCluster cluster(large_cast());
    for (int key = 0; key < 4; ++key) {
        for (char sibling : {'a', 'b'})
            ASSERT_TRUE(cluster.put(1, kit::text("key-", key), Bytes(5 * mib / 2, sibling), all).ok());
    }
    for (std::uint32_t node : {1u, 2u, 3u}) {
        Answer got = cluster.get(node, "key-0", all);
        ASSERT_TRUE(got.ok()) << got.value();
        EXPECT_EQ(got.item.values.size(), 2u);
    }
    port::Request scan;
    scan.call = port::Call::scan;
    scan.consistency = all;
    Answer page = cluster.call(2, scan);
    ASSERT_TRUE(page.ok()) << page.value() << ": a part with two of them would fit no frame";
    EXPECT_EQ(page.items.size(), 4u) << "so it is made of four";
    EXPECT_FALSE(page.has_page);
}

TEST(LargeEntries, WritesThatWaitForReplicasHoldOnlyAsManyAsTheBudgetAllows) {
    ClusterOptions cast;
    cast.limits.entry_bytes = 1000;
    cast.limits.large_bytes = 80'000;
    TestCluster cluster(cast);
    for (int sibling = 0; sibling < 20; ++sibling) ASSERT_TRUE(cluster.put(1, "key", Bytes(900, 'a'), all).ok());
    const std::size_t stored = admitted_of_ten(cluster, TestNode::put_request("key", "b"), "write_response");
    EXPECT_EQ(stored, 4u) << "a fifth entry of 19 KB would exceed the budget of 80 KB";
    EXPECT_EQ(cluster.get(2, "key", all).item.values.size(), 20 + stored);
    EXPECT_TRUE(cluster.put(1, "key", "c", all).ok());
}

TEST(LargeEntries, ALowRequestLimitDoesNotShrinkTheBudget) {
    ClusterOptions cast;
    cast.limits.requests_in_flight = 16;
    TestCluster cluster(cast);
    for (int sibling = 0; sibling < 20; ++sibling) ASSERT_TRUE(cluster.put(1, "key", Bytes(9'000, 'a'), all).ok());
    cluster.hold_back("write_response");
    for (int i = 0; i < 30; ++i) EXPECT_TRUE(cluster.put(1, "key", "b", Consistency{Level::count, 1}).ok()) << i;
}

TEST(LargeEntries, SingleValuesCountIfTheirLimitWasRaised) {
    ClusterOptions cast;
    cast.limits.entry_bytes = 100'000;
    cast.limits.large_bytes = 250'000;
    TestCluster cluster(cast);
    const Bytes value(90'000, 'a');
    ASSERT_TRUE(cluster.put(1, "key", value, all).ok());
    const port::Request get = TestNode::order_of(port::Call::get, "key");
    EXPECT_EQ(admitted_of_ten(cluster, get, "read_response"), 4u);
    EXPECT_EQ(admitted_of_ten(cluster, get, "read_response"), 4u) << "because finished reads free the budget";

    port::Request put = TestNode::put_request("new key", value);
    put.item.overwrite = true;
    EXPECT_EQ(admitted_of_ten(cluster, put, "read_response"), 2u)
        << "four values fill the budget, and only one of the later writes has room for the entry that it replaces";
    EXPECT_TRUE(cluster.put(1, "last key", value, all).ok());
}

TEST(LargeEntries, AnIdleNodeServesAKeyThatExceedsItsWholeBudget) {
    ClusterOptions cast;
    cast.limits.entry_bytes = 100'000;
    cast.limits.large_bytes = 30'000;
    TestCluster cluster(cast);
    const Bytes value(90'000, 'a');
    for (int sibling = 0; sibling < 3; ++sibling) ASSERT_TRUE(cluster.put(1, "key", value, all).ok());
    for (std::uint32_t node : {1u, 2u, 3u}) cluster.at(node).engine->needs_disk = true;
    EXPECT_EQ(cluster.get(2, "key", all).item.values.size(), 3u);
    port::Request put = TestNode::put_request("key", value);
    put.item.overwrite = true;
    EXPECT_TRUE(cluster.call(3, put).ok());
    cluster.run(seconds(1));
    for (std::uint32_t node : {1u, 2u, 3u}) EXPECT_EQ(cluster.at(node).node->facts().reserved_bytes, 0u);
}

TEST(LargeEntries, ValuesAndStoredEntriesCannotLockEachOtherOut) {
    port::Limits limits;
    limits.large_bytes = 1'200'000;
    request::MemoryPools memory(limits);
    std::vector<request::Reservation> held(40);
    const auto values = std::ranges::count_if(held, [&](auto& one) { return memory.reserve_value(one, 50'000); });
    EXPECT_EQ(values, 12) << "each value counts twice";
    const auto entries = std::ranges::count_if(held.begin() + values, held.end(),
                                               [&](auto& one) { return memory.reserve_entry(one, 100'000); });
    EXPECT_EQ(entries, 3) << "they fit into the quarter beyond the limit";
    held.clear();
    EXPECT_EQ(memory.reserved_bytes(), 0u);
}

TEST(LargeEntries, AStalledReplicaGetsHintsAndCausesNoRejections) {
    ClusterOptions cast;
    cast.limits.entry_bytes = 100'000;
    cast.limits.large_bytes = 250'000;
    TestCluster cluster(cast);
    cluster.silence(1, 3);
    for (int i = 0; i < 10; ++i) EXPECT_TRUE(cluster.put(1, kit::text("key-", i), Bytes(90'000, 'a')).ok()) << i;
    EXPECT_EQ(owed(cluster, 1, 3), 9u) << "because one write has the memory to keep waiting";
}

TEST(LargeEntries, TakeNoMoreSiblingsThanTravel) {
    TestCluster cluster(large_cast());
    ASSERT_TRUE(cluster.put(1, "key", Bytes(4 * mib - 3, 'a'), all).ok());
    Answer refused = cluster.put(2, "key", Bytes(4 * mib - 3, 'b'), all);
    ASSERT_FALSE(refused.ok());
    EXPECT_EQ(refused.failure->error.code, Code::invalid_request);
    EXPECT_NE(refused.value().find("be sent between nodes"), std::string::npos) << refused.value();
    Answer got = cluster.get(3, "key", all);
    ASSERT_TRUE(got.ok()) << got.value();
    ASSERT_EQ(got.item.values.size(), 1u);
    ASSERT_TRUE(
        cluster.call(2, TestNode::order_of(port::Call::put, "key", Bytes(4 * mib - 3, 'b'), got.item.context)).ok());
    EXPECT_EQ(cluster.get(1, "key", all).value().front(), 'b');
}

}  // namespace
}  // namespace ashlar::test
