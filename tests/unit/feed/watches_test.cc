// Tests which events end a `wait_for_write` call in a cluster, and which do not.
#include "feed_cluster.h"

namespace ashlar::test {
namespace {

Bytes mark_at(FeedCluster& cluster, std::uint32_t node, View key = "key") {
    return cluster.finish(node, cluster.begin(node, {}, {}, key)).value().position;
}

TEST(KeyWatches, OnlyAWriteOfTheKeyEndsAWaitEarly) {
    FeedCluster cluster(4);
    const port::Ticket ticket = cluster.begin(4, mark_at(cluster, 4), seconds(20), "key");
    cluster.write("other", "1");
    EXPECT_FALSE(cluster.finish(4, ticket));
    cluster.write("key", "1");
    const Answer woken = cluster.finish(4, ticket, milliseconds(50)).value();
    EXPECT_TRUE(woken.followed.has_changed);
    const Answer again = cluster.finish(4, cluster.begin(4, woken.position, seconds(1), "key")).value();
    EXPECT_FALSE(again.followed.has_changed) << "three replicas wake a watcher once";
}

TEST(KeyWatches, AWriteBetweenTheReadAndTheWaitIsNotMissed) {
    FeedCluster cluster(4);
    const Bytes mark = mark_at(cluster, 4);
    cluster.write("key", "1");
    cluster.run(seconds(1));
    EXPECT_TRUE(cluster.finish(4, cluster.begin(4, mark, seconds(20), "key")).value().followed.has_changed);
}

TEST(KeyWatches, AWaitWithAnUnknownPositionReportsAChangeAtOnce) {
    FeedCluster cluster(3);
    EXPECT_TRUE(cluster.finish(2, cluster.begin(2, "12345678", seconds(20), "key")).value().followed.has_changed);
}

TEST(KeyWatches, AWaitEndsEarlyWhenTheMetadataChangesOrAReplicasConnectionIsLost) {
    FeedCluster cluster(4);
    const port::Ticket first = cluster.begin(4, mark_at(cluster, 4), seconds(20), "key");
    ASSERT_TRUE(cluster.alter({{"slow-ms", "20"}}).ok());
    EXPECT_TRUE(cluster.at(4).take(first));
    const port::Ticket second = cluster.begin(4, mark_at(cluster, 4), seconds(20), "key");
    cluster.cut(4, 2);
    EXPECT_TRUE(cluster.finish(4, second, seconds(1)));
}

TEST(KeyWatches, WatchersOfAKeyShareOneSubscriptionAndAreRejectedBeyondTheLimit) {
    ClusterOptions options{4};
    options.limits.waits = 50;
    FeedCluster cluster(options);
    const Bytes mark = mark_at(cluster, 4);
    std::vector<port::Ticket> tickets;
    for (int i = 0; i < 50; ++i) tickets.push_back(cluster.begin(4, mark, seconds(20), "key"));
    const Answer rejected = cluster.finish(4, cluster.begin(4, mark, seconds(20), "key")).value();
    EXPECT_EQ(rejected.failure.value().error.code, Code::overloaded);
    EXPECT_EQ(cluster.at(4).host->meter().value("waits_refused"), 1);
    EXPECT_EQ(cluster.said("watch_request"), 3u);
    cluster.write("key", "1", 4);
    cluster.run(milliseconds(50));
    for (const port::Ticket ticket : tickets) EXPECT_TRUE(cluster.at(4).take(ticket));
}

TEST(KeyWatches, AFeedFollowerIsServedEvenIfWatchersHaveReachedTheirLimit) {
    ClusterOptions options;
    options.limits.waits = 1;
    FeedCluster cluster(options);
    ASSERT_TRUE(cluster.alter({{"changes", "1h"}}).ok());
    const port::Ticket watch = cluster.begin(1, mark_at(cluster, 1), seconds(20), "key");
    EXPECT_TRUE(cluster.finish(1, cluster.begin(1, {}, {})).value().ok());
    EXPECT_FALSE(cluster.at(1).take(watch));
}

}  // namespace
}  // namespace ashlar::test
