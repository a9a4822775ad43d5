// Scans through a coordinator: which owners are asked for a page, speculative reads, and the cost of an owner that
// fails.
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "kit/text.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

port::Request scan_order(Consistency consistency = {}) {
    port::Request request;
    request.call = port::Call::scan;
    request.consistency = consistency;
    return request;
}

/// Five nodes, three of which own each eighth of the tokens: six runs of partitions with the same owners.
ClusterOptions spread() {
    ClusterOptions cast;
    cast.nodes = 5;
    cast.by_claims = true;
    return cast;
}

void fill(TestCluster& cluster) {
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(cluster.put(1, kit::text("key-", i), "value", all).ok());
}

TEST(Scanning, AStalledOwnerIsCoveredByAnother) {
    TestCluster cluster(3);
    fill(cluster);
    cluster.silence(1, 2);  // it gets requests and never responds
    const Instant asked = cluster.at(1).now.steady;
    Answer page = cluster.call(1, scan_order());
    ASSERT_TRUE(page.ok()) << page.value();
    EXPECT_EQ(page.items.size(), 20u);
    EXPECT_LT(cluster.at(1).now.steady - asked, seconds(2)) << "of the five that the client gives";
    EXPECT_EQ(cluster.at(1).host->meter().value("request_speculative_reads"), 1);
}

TEST(Scanning, AnOwnDiskThatHangsIsCoveredToo) {
    TestCluster cluster(3);
    fill(cluster);
    port::Ticket ticket = cluster.at(1).send(scan_order());
    // The work for node 1's own part never finishes.
    ASSERT_EQ(cluster.at(1).works.size(), 1u);
    cluster.at(1).works.clear();
    cluster.run(seconds(1));
    auto page = cluster.at(1).take(ticket);
    ASSERT_TRUE(page);
    ASSERT_TRUE(page->ok()) << page->value();
    EXPECT_EQ(page->items.size(), 20u);
}

TEST(Scanning, ABadBlockOfItsOwnSendsThePageToOtherOwners) {
    TestCluster cluster(3);
    fill(cluster);
    cluster.at(1).engine->fail_reads = fail(Code::corrupt, "a block's checksum does not hold");
    Answer page = cluster.call(1, scan_order());
    ASSERT_TRUE(page.ok()) << page.value();
    EXPECT_EQ(page.items.size(), 20u);
    EXPECT_EQ(page.item.achieved.owners, 2u);
    Answer whole = cluster.call(1, scan_order(all));
    ASSERT_FALSE(whole.ok()) << "all owners are not to be had";
    EXPECT_EQ(whole.failure->error.code, Code::corrupt);
}

TEST(Scanning, AnOwnerThatDiesBetweenAndInsidePagesHidesNoKey) {
    for (bool inside : {false, true}) {
        TestCluster cluster(3);
        fill(cluster);
        std::multiset<Bytes> met;
        port::Request request = scan_order();
        request.limit = 4;
        Bytes page;
        for (int pages = 0; pages < 40; ++pages) {
            request.page = page;
            request.has_page = !page.empty();
            request.deadline = Instant{};
            if (pages == 2 && inside) cluster.hold_back("scan_request");
            port::Ticket ticket = cluster.at(1).send(request);
            if (pages == 2) cluster.isolate(2);
            cluster.run(milliseconds(30));
            cluster.let_go();
            cluster.run(seconds(1));
            auto answer = cluster.at(1).take(ticket);
            ASSERT_TRUE(answer);
            ASSERT_TRUE(answer->ok()) << answer->value();
            for (const Answer::One& item : answer->items) met.insert(item.key);
            if (!answer->has_page) break;
            page = answer->page;
        }
        EXPECT_EQ(met.size(), 20u);
        EXPECT_EQ(std::set<Bytes>(met.begin(), met.end()).size(), 20u);
    }
}

/// All pages of a scan.
std::vector<Answer> walk(TestCluster& cluster, port::Request request) {
    std::vector<Answer> pages;
    while (pages.empty() || (pages.back().ok() && pages.back().has_page)) {
        const Bytes from = pages.empty() ? Bytes() : pages.back().page;
        request.page = from;
        request.has_page = !from.empty();
        pages.push_back(cluster.call(1, request));
    }
    return pages;
}

TEST(Scanning, APageGoesOnOverAllOwners) {
    TestCluster cluster(spread());
    fill(cluster);
    std::vector<Bytes> met[2];
    for (std::uint32_t limit : {0u, 7u, 1u}) {
        for (bool reverse : {false, true}) {
            port::Request request = scan_order();
            request.limit = limit;
            request.reverse = reverse;
            std::vector<Bytes>& keys = met[reverse ? 1 : 0];
            keys.clear();
            const std::vector<Answer> pages = walk(cluster, request);
            for (const Answer& page : pages) {
                ASSERT_TRUE(page.ok()) << page.value();
                EXPECT_EQ(page.item.achieved.owners, 2u);
                for (const Answer::One& item : page.items) {
                    keys.push_back(item.key);
                    EXPECT_EQ(item.values, std::vector<Bytes>{"value"});
                }
            }
            EXPECT_EQ(keys.size(), 20u);
            EXPECT_LE(pages.size(), limit == 0 ? 1u : 20u / limit + 1);
        }
        std::reverse(met[1].begin(), met[1].end());
        EXPECT_EQ(met[0], met[1]);
        EXPECT_EQ(std::set<Bytes>(met[0].begin(), met[0].end()).size(), 20u);
    }
}

TEST(Scanning, RemovedKeysAndThoseOfAnotherPrefixMakeNoPageOfTheirOwn) {
    TestCluster cluster(spread());
    fill(cluster);
    for (int i = 0; i < 18; ++i) {
        const Bytes key = kit::text("key-", i);
        ASSERT_TRUE(cluster.call(1, TestNode::order_of(port::Call::remove, key)).ok());
    }
    port::Request request = scan_order();
    request.limit = 2;
    EXPECT_EQ(cluster.call(1, request).items.size(), 2u);
    request.prefix = "key-19";
    Answer page = cluster.call(1, request);
    ASSERT_EQ(page.items.size(), 1u);
    EXPECT_FALSE(page.has_page);
}

TEST(Scanning, APageEndsBeforeWhatNobodyCanGive) {
    for (bool silent : {false, true}) {
        TestCluster cluster(spread());
        fill(cluster);
        // The first eighth is owned by 1, 2 and 3, the next one by 2, 3 and 4.
        if (!silent) cluster.lose({3, 4});
        for (std::uint32_t node : {3u, 4u}) cluster.silence(1, node);
        port::Request request = scan_order();
        request.strict = true;
        const std::vector<Answer> pages = walk(cluster, request);
        ASSERT_EQ(pages.size(), 2u);
        ASSERT_TRUE(pages[0].ok()) << pages[0].value();
        EXPECT_GT(pages[0].items.size(), 0u);
        EXPECT_LT(pages[0].items.size(), 20u);
        ASSERT_FALSE(pages[1].ok()) << "there is nothing to show before it";
        EXPECT_EQ(pages[1].failure->error.code, silent ? Code::timed_out : Code::unavailable);
        EXPECT_EQ(pages[1].failure->achieved.needed, 2u);
        EXPECT_EQ(pages[1].failure->achieved.answered, silent ? 1u : 0u);
        EXPECT_EQ(pages[1].value(), silent
                                        ? "refused: the request timed out after 1 of 2 required replicas had responded"
                                        : "refused: too few replicas of the key are up: 2 required, 1 of 3 available");
    }
}

TEST(Scanning, FallbackNodesAreNeitherAskedNorReportedAsAvailable) {
    TestCluster cluster(spread());
    cluster.lose({1, 2, 3});  // These own the first eighth.
    EXPECT_EQ(cluster.call(4, scan_order()).value(),
              "refused: too few replicas of the key are up: 2 required, 0 of 3 available");
}

TEST(Scanning, WaitsForMemoryAndTooManyAreRefused) {
    port::Limits limits;
    limits.scan_bytes = 1;  // one scan is always admitted
    TestNode stage(limits);
    ASSERT_TRUE(stage.put("key", "value").ok());
    std::vector<port::Ticket> tickets;
    for (int i = 0; i < 300; ++i) tickets.push_back(stage.send(scan_order()));
    EXPECT_EQ(stage.works.size(), 1u) << "one after the other";
    std::size_t refused = 0;
    for (port::Ticket ticket : tickets) {
        auto answer = stage.take(ticket);
        if (!answer) continue;
        ++refused;
        ASSERT_FALSE(answer->ok());
        EXPECT_EQ(answer->failure->error.code, Code::overloaded);
        EXPECT_GT(answer->failure->retry_after, Duration{0});
    }
    EXPECT_EQ(refused, 300u - 1 - 256);
    stage.settle();
    std::size_t served = 0;
    for (port::Ticket ticket : tickets) {
        auto answer = stage.take(ticket);
        if (answer && answer->ok() && answer->items.size() == 1) ++served;
    }
    EXPECT_EQ(served, 257u);
}

TEST(Scanning, WhoGivesUpWaitingForMemoryLeavesItToOthers) {
    port::Limits limits;
    limits.scan_bytes = 1;
    TestNode stage(limits);
    ASSERT_TRUE(stage.put("key", "value").ok());
    port::Ticket slow = stage.send(scan_order());
    port::Request hurried = scan_order();
    hurried.deadline = stage.now.steady + milliseconds(10);
    port::Ticket late = stage.send(hurried);
    port::Ticket patient = stage.send(scan_order());
    stage.pass(milliseconds(20));
    stage.step(port::Woken{});
    auto answer = stage.take(late);
    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->failure->error.code, Code::timed_out);
    stage.settle();
    EXPECT_TRUE(stage.take(slow)->ok());
    EXPECT_TRUE(stage.take(patient)->ok());
}

TEST(Scanning, AListingOfAKeyGroupNamesItsTableToTheEngine) {
    ClusterOptions cast;
    cast.group_by = "/";
    TestCluster cluster(cast);
    ASSERT_TRUE(cluster.put(1, "ann/1", "value", all).ok());
    std::set<TableId> scanned;
    cluster.at(1).engine->needs_disk = true;
    cluster.at(1).engine->on_next = [&](const ScanRange& range) {
        if (range.table != tables::hint_table) scanned.insert(range.table);
    };
    port::Request listing = scan_order();
    listing.prefix = "ann/";
    EXPECT_EQ(cluster.call(1, listing).items.size(), 1u);
    EXPECT_EQ(scanned, std::set{TableId{1}});
}

/// Makes `event` happen on the event loop while a worker reads the third entry of a scan, and counts the entries.
void interrupt_scan(TestNode& node, int& entries, std::function<void()> event) {
    node.engine->on_next = [&entries, event = std::move(event)](const ScanRange& range) {
        if (range.cancelled != nullptr && ++entries == 3) event();
    };
}

TEST(Scanning, AReadEndsAtItsDeadlineOnTheCoordinatorAndOnOtherReplicas) {
    for (const std::uint32_t slow : {1u, 2u}) {
        TestCluster cluster(3);
        fill(cluster);
        TestNode& node = cluster.at(slow);
        int entries = 0;
        interrupt_scan(node, entries, [&] {
            node.pass(milliseconds(500));
            node.step(port::Woken{});
        });
        port::Request scan = scan_order(all);
        scan.deadline = cluster.at(1).now.steady + milliseconds(500);
        const port::Ticket ticket = cluster.at(1).send(scan);
        cluster.run(seconds(1));
        EXPECT_EQ(cluster.at(1).take(ticket).value().failure.value().error.code, Code::timed_out) << slow;
        EXPECT_EQ(entries, 3) << slow;
    }
}

TEST(Scanning, AReadEndsWhenTheNodeStops) {
    TestNode node;
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(node.put(kit::text("key-", i), "value").ok());
    int entries = 0;
    interrupt_scan(node, entries, [&] { node.step(port::StopAsked{}); });
    EXPECT_EQ(node.call(scan_order()).failure.value().error.code, Code::closed);
    EXPECT_EQ(entries, 3);
    EXPECT_TRUE(node.is_stopped);
}

TEST(Scanning, ScansOccupyOnlyTheirShareOfTheThreadsAndWaitingOnesExpire) {
    port::Limits limits;
    limits.scan_threads = 2;
    TestNode node(limits);
    ASSERT_TRUE(node.put("key", "value").ok());
    node.engine->needs_disk = true;
    const auto reads = [&] { return std::ranges::count(node.works, port::WorkQueue::read, &TestNode::Waiting::lane); };
    port::Request scan = scan_order();
    scan.limit = 10;
    std::vector<port::Ticket> tickets;
    for (int i = 0; i < 6; ++i) tickets.push_back(node.send(scan));
    scan.deadline = node.now.steady + milliseconds(10);
    const port::Ticket hurried = node.send(scan);
    EXPECT_EQ(reads(), 2);
    tickets.push_back(node.send(TestNode::order_of(port::Call::get, "key")));
    EXPECT_EQ(reads(), 3) << "a get does not wait for the scans";
    node.pass(milliseconds(20));
    node.step(port::Woken{});
    EXPECT_EQ(node.take(hurried).value().failure.value().error.code, Code::timed_out);
    node.settle();
    for (const port::Ticket ticket : tickets) EXPECT_TRUE(node.take(ticket).value().ok());
}

TEST(Scanning, APageFitsIntoTheMemoryForScans) {
    port::Limits limits;
    limits.scan_bytes = 2 << 20;
    TestNode node(limits);
    for (int i = 0; i < 200; ++i) ASSERT_TRUE(node.put(kit::text("key-", i), Bytes(8192, 'v')).ok());
    const Answer page = node.call(scan_order());
    EXPECT_TRUE(page.has_page);
    EXPECT_LE(page.items.size(), 64u);
}

TEST(Scanning, AtLevelOneAPageIsWhatThisOwnerHolds) {
    TestCluster cluster(3);
    cluster.isolate(3);
    ASSERT_TRUE(cluster.put(1, "key", "value").ok());
    cluster.isolate(3, false);
    EXPECT_EQ(cluster.call(3, scan_order(one)).items.size(), 0u);
    EXPECT_EQ(cluster.call(3, scan_order()).items.size(), 1u);
}

TEST(Scanning, ANodeThatOwnsNothingAsksTheOwners) {
    TestCluster cluster(5);
    fill(cluster);
    Answer page = cluster.call(5, scan_order());
    ASSERT_TRUE(page.ok()) << page.value();
    EXPECT_EQ(page.items.size(), 20u);
    EXPECT_EQ(page.item.achieved.owners, 2u);
}

}  // namespace
}  // namespace ashlar::test
