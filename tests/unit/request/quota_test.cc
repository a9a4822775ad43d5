// Tests table quotas and deletion protection on nodes that exchange their messages in memory.
#include <gtest/gtest.h>

#include "kit/setting_text.h"
#include "server/quota/usage_exchange.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

const Bytes filler(931, 'v');
/// The bytes that each test key counts towards the quota: its 5-byte name, the value `filler`, and a fixed overhead.
constexpr std::uint64_t each_key = 1000;

Bytes numbered(int number) {
    return kit::text("k", 1000 + number);
}

Answer administer(TestCluster& cluster, port::AdminCall call, std::uint32_t node = 1) {
    port::AdminRequest request{std::move(call)};
    const port::Ticket ticket = cluster.at(node).ask(std::move(request));
    for (int i = 0; i < 200; ++i) {
        cluster.run(milliseconds(50));
        if (auto answer = cluster.at(node).take(ticket)) return *answer;
    }
    ADD_FAILURE() << "the admin call was not answered";
    return {};
}

void set_quota(TestCluster& cluster, std::uint64_t bytes) {
    const Answer answer = administer(cluster, port::AlterTable{"default", {{"quota-bytes", kit::text(bytes)}}});
    ASSERT_TRUE(answer.ok()) << answer.value();
}

std::optional<std::uint64_t> usage_at(TestCluster& cluster, std::uint32_t node) {
    return cluster.at(node).node->table_usage().of(TableId{1});
}

/// Writes ten keys, and sets a quota that they reach exactly.
void fill(TestCluster& cluster, Duration ttl = {}) {
    for (int i = 0; i < 10; ++i) {
        const Bytes key = numbered(i);
        port::Request put = TestNode::put_request(key, filler);
        put.item.has_ttl = true;
        put.item.ttl = ttl;
        ASSERT_TRUE(cluster.call(1, put).ok());
    }
    set_quota(cluster, 10 * each_key);
    cluster.run(seconds(3));
}

bool is_over_quota(const Answer& answer) {
    return answer.failure && answer.failure->error.code == Code::no_space && !answer.failure->may_have_landed;
}

Answer replace(TestCluster& cluster, std::uint32_t node, View key, View value) {
    const Bytes context = cluster.get(node, key).item.context;
    return cluster.call(node, TestNode::order_of(port::Call::put, key, value, context));
}

ClusterOptions five_nodes(std::string resolver = "dotted_version_vector") {
    ClusterOptions out{5, 3, std::move(resolver)};
    out.by_claims = true;
    return out;
}

class QuotaOfEachResolver : public testing::TestWithParam<const char*> {};

TEST_P(QuotaOfEachResolver, AFullTableRejectsGrowingWritesOnEveryNodeUntilKeysAreRemoved) {
    TestCluster cluster(five_nodes(GetParam()));
    fill(cluster);
    for (std::uint32_t node = 1; node <= 5; ++node) {
        EXPECT_EQ(usage_at(cluster, node), 10 * each_key) << node;
        const Answer rejected = cluster.put(node, "new", "");
        EXPECT_TRUE(is_over_quota(rejected));
        EXPECT_EQ(
            rejected.value(),
            "refused: table 'default' has reached its quota: it holds 10000 bytes, and the quota is 10000. Remove "
            "keys, wait for values to expire, or raise the quota: ashlar table alter default --quota-bytes SIZE");
        EXPECT_TRUE(is_over_quota(replace(cluster, node, numbered(0), filler + "!")));
        EXPECT_TRUE(replace(cluster, node, numbered(0), Bytes(filler.size(), 'w')).ok());
    }
    EXPECT_EQ(cluster.get(1, "new").value(), "(none)");
    EXPECT_TRUE(replace(cluster, 2, numbered(1), filler.substr(100)).ok());
    EXPECT_TRUE(cluster.call(3, TestNode::order_of(port::Call::remove, numbered(2))).ok());
    cluster.run(seconds(3));
    EXPECT_EQ(usage_at(cluster, 5), 9 * each_key - 100);
    EXPECT_TRUE(cluster.put(5, "new", "").ok());
}

INSTANTIATE_TEST_SUITE_P(Bundled, QuotaOfEachResolver,
                         testing::Values("dotted_version_vector", "last_write_wins", "crdt", "serial"));

TEST(Quota, ExpiredValuesFreeTheQuotaAndAFullTableStillAllowsExtendingATtl) {
    TestCluster cluster(3);
    fill(cluster, seconds(10));
    ASSERT_TRUE(is_over_quota(cluster.put(1, "new", "")));
    const Bytes key = numbered(0);
    port::Request touch = TestNode::order_of(port::Call::get, key);
    touch.item.touch = seconds(3600);
    ASSERT_EQ(cluster.call(2, touch).value(), filler);
    cluster.run(seconds(10));
    EXPECT_EQ(usage_at(cluster, 3), each_key);
    EXPECT_TRUE(cluster.put(3, "new", "").ok());
}

TEST(Quota, RaisingOrRemovingTheQuotaTakesEffectAtOnce) {
    TestCluster cluster(3);
    fill(cluster);
    set_quota(cluster, 10 * each_key + 1);
    EXPECT_TRUE(cluster.put(2, "new", filler).ok());
    cluster.run(milliseconds(300));
    EXPECT_TRUE(is_over_quota(cluster.put(3, "newer", ""))) << "a table near its quota is measured without delay";
    set_quota(cluster, 0);
    EXPECT_TRUE(cluster.put(3, "newer", "").ok());
    EXPECT_EQ(usage_at(cluster, 3), std::nullopt);
    const std::uint64_t reports = cluster.said("usage_report");
    cluster.run(seconds(3));
    EXPECT_EQ(cluster.said("usage_report"), reports);
}

TEST(Quota, AFullTableRejectsBatchItemsIndividuallyAndAcceptsARetryOfAnAppliedWrite) {
    TestCluster cluster(3);
    port::Request early = TestNode::put_request("early", "v");
    early.request.bytes[0] = 7;
    ASSERT_TRUE(cluster.call(1, early).ok());
    fill(cluster);
    EXPECT_TRUE(cluster.call(2, early).ok());
    const Bytes key = numbered(0);
    std::vector<port::Item> items{TestNode::put_request(key, "less").item, TestNode::put_request("new", "v").item};
    items[0].overwrite = true;
    port::Request batch;
    batch.call = port::Call::multi_put;
    batch.items = items;
    const Answer answer = cluster.call(1, batch);
    ASSERT_EQ(answer.items.size(), 2u);
    EXPECT_FALSE(answer.items[0].error);
    EXPECT_EQ(answer.items[1].error.value().code, Code::no_space);
}

TEST(Quota, AFullSerialTableIncrementsExistingCountersButCreatesNoNewOnes) {
    TestCluster cluster(ClusterOptions{3, 3, "serial"});
    const auto increment = [&cluster](View key) {
        port::Request request = TestNode::order_of(port::Call::increment, key);
        request.increment.amount = 9;
        return cluster.call(2, request);
    };
    ASSERT_TRUE(increment("old").ok());
    fill(cluster);
    EXPECT_EQ(increment("old").increment.value, 18);
    EXPECT_TRUE(is_over_quota(increment("new")));
}

TEST(Quota, UsageIsMeasuredWhileTheAggregatingNodeIsDownAndHintsIgnoreTheQuota) {
    TestCluster cluster(3);
    set_quota(cluster, 10 * each_key);
    cluster.lose({1});
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(cluster.put(2, numbered(i), filler).ok());
    cluster.run(seconds(8));
    EXPECT_EQ(usage_at(cluster, 3), 10 * each_key);
    ASSERT_TRUE(is_over_quota(cluster.put(3, "new", "")));
    cluster.bring_back(1);
    cluster.run(seconds(3));
    for (int i = 0; i < 10; ++i) EXPECT_EQ(held(cluster, 1, numbered(i)), filler);
    EXPECT_EQ(usage_at(cluster, 1), 10 * each_key);
}

TEST(Quota, ReportedUsageDoesNotDropWhileANodeWithAnEmptyDiskIsRebuilt) {
    TestCluster cluster(3);
    fill(cluster);
    const std::uint32_t empty = cluster.come_home_empty(3);
    for (int i = 0; i < 100; ++i) {
        cluster.run(milliseconds(200));
        ASSERT_EQ(usage_at(cluster, 2), 10 * each_key);
    }
    for (int i = 0; i < 10; ++i) EXPECT_EQ(held(cluster, empty, numbered(i)), filler);
}

TEST(Quota, UsageIsKeptUpToDateWithoutScanningTheTableAgain) {
    TestNode node;
    const auto run = [&node](int seconds) {
        for (int i = 0; i < 10 * seconds; ++i) {
            node.pass(milliseconds(100));
            node.step(port::Woken{});
            node.settle();
        }
    };
    for (int i = 0; i < 5000; ++i) ASSERT_TRUE(node.put(numbered(i), filler).ok());
    ASSERT_TRUE(node.administer({port::AlterTable{"default", {{"quota-bytes", "1GiB"}}}}).ok());
    run(2);
    EXPECT_EQ(node.node->table_usage().of(TableId{1}), 5000 * each_key);
    const auto& scans = node.host->meter().counter("repair_scans").value;
    const std::int64_t before = scans;
    ASSERT_GT(before, 0);
    ASSERT_TRUE(node.remove(numbered(0)).ok());
    run(120);
    EXPECT_EQ(node.node->table_usage().of(TableId{1}), 4999 * each_key);
    EXPECT_EQ(scans, before);
    node.restart();
    run(1);
    EXPECT_EQ(node.node->table_usage().of(TableId{1}), 4999 * each_key);
}

TEST(UsageExchange, EveryNodeLearnsATablesUsageAtACostOfTwoMessagesPerNodePerSecond) {
    constexpr std::uint32_t nodes = server::children_most + 4;
    ClusterOptions options = five_nodes();
    options.nodes = nodes;
    TestCluster cluster(options);
    fill(cluster);
    for (std::uint32_t node = 1; node <= nodes; ++node) EXPECT_EQ(usage_at(cluster, node), 10 * each_key) << node;
    const auto sent = [&cluster] { return cluster.said("usage_report") + cluster.said("usage_totals"); };
    const std::uint64_t before = sent();
    cluster.run(seconds(2));
    EXPECT_EQ(sent() - before, 2 * 2 * (nodes - 1));
}

TEST(UsageExchange, TheReportingTreeOfAThousandNodesIsAtMostTwoLevelsDeep) {
    std::vector<NodeId> nodes;
    for (std::uint64_t id = 1; id <= 1000; ++id) nodes.push_back(NodeId{7 * id});
    std::map<NodeId, std::size_t> children;
    for (const NodeId node : nodes) {
        int depth = 0;
        for (auto at = server::parent_among(nodes, node); at; at = server::parent_among(nodes, *at))
            if (++depth == 1) ++children[*at];
        EXPECT_LE(depth, 2);
        EXPECT_EQ(depth == 0, node == nodes.front());
    }
    for (const auto& [parent, count] : children) EXPECT_LE(count, server::children_most);
}

TEST(UsageExchange, UsageIsAveragedOverReplicasButNotExtrapolatedToUnmeasuredRanges) {
    EXPECT_EQ(server::usage_of({TableId{1}, 900, 3 * server::whole_ring}), 300u);
    EXPECT_EQ(server::usage_of({TableId{1}, 900, server::whole_ring / 100}), 900u);
}

TEST(QuotaSetting, IsParsedWithUnitsAndFormattedWithoutRounding) {
    using Form = kit::Form<kit::ByteCount>;
    for (const auto& [typed, written] : {std::pair<View, View>{"0", "0"},
                                         {"20 MiB", "20MiB"},
                                         {"1025", "1025"},
                                         {"2048G", "2TiB"},
                                         {"1GiB512MiB", "1536MiB"},
                                         {"2048TiB", "2048TiB"}}) {
        kit::ByteCount bytes = 0;
        ASSERT_TRUE(Form::read(typed, 0, bytes)) << typed;
        EXPECT_EQ(Form::write(bytes), written);
    }
    for (const View typed : {"", "-1", "1.5GiB", "MiB", "10s", "9999999TiB", "18446744073709551616"}) {
        kit::ByteCount bytes = 0;
        EXPECT_FALSE(Form::read(typed, 0, bytes)) << typed;
    }
}

TEST(DeletionProtection, PreventsADropEvenAtANodeThatHasNotLearnedOfTheSetting) {
    TestCluster cluster(3);
    cluster.isolate(3);
    // All test nodes have the same random seed. Advance node 3's generator, because node 3 would otherwise draw the
    // same proposal ID as node 1, and mistake that node's proposal for its own.
    for (int i = 0; i < 1000; ++i) cluster.at(3).host->random().next();
    ASSERT_TRUE(administer(cluster, port::AlterTable{"default", {{"deletion-protection", "true"}}}).ok());
    cluster.isolate(3, false);
    ASSERT_FALSE(cluster.at(3).node->tables().front().deletion_protection);
    EXPECT_EQ(administer(cluster, port::DropTable{"default"}, 3).value(),
              "refused: table 'default' has deletion protection and was not dropped. To drop it, first run: ashlar "
              "table alter default --no-deletion-protection");
    ASSERT_TRUE(administer(cluster, port::AlterTable{"default", {{"deletion-protection", "false"}}}, 2).ok());
    EXPECT_TRUE(administer(cluster, port::DropTable{"default"}, 2).ok());
}

TEST(TableSettings, RulesForWritesTakeEffectWithoutANewRing) {
    TestCluster cluster(3);
    const auto set = [&cluster](const char* name, const char* value) {
        ASSERT_TRUE(administer(cluster, port::AlterTable{"default", {{name, value}}}).ok());
        cluster.run(seconds(1));
    };
    set("read-only", "true");
    EXPECT_FALSE(cluster.call(2, overwriting("value")).ok());
    set("read-only", "false");
    set("blind-puts", "false");
    EXPECT_TRUE(cluster.call(2, overwriting("value")).ok());
    EXPECT_FALSE(cluster.put(2, "key", "sibling").ok());
}

}  // namespace
}  // namespace ashlar::test
