// Tests listing a key group through a coordinator: which keys are returned, and what the replicas are asked for.
#include <gtest/gtest.h>

#include "kit/text.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

using Keys = std::vector<Bytes>;

class Listing : public testing::Test {
protected:
    static ClusterOptions grouped(std::uint32_t nodes) {
        ClusterOptions cast{nodes};
        cast.group_by = "/";
        return cast;
    }
    void SetUp() override {
        cluster.hold_back_comparisons();
        for (const char* key : {"ann", "ann/", "ann/1", "ann/2", "ann/3", "ann/4", "anna/1", "bob/1"})
            ASSERT_TRUE(cluster.put(1, key, "value", all).ok());
        cluster.change([this](std::uint32_t, wire::Message& message) {
            if (const auto* answer = std::get_if<wire::ScanResponse>(&message)) lines += answer->lines.size();
        });
    }
    static port::Request list(View prefix, View from = {}, View to = {}, bool reverse = false) {
        port::Request out;
        out.call = port::Call::scan;
        out.prefix = prefix;
        out.from_key = from;
        out.to_key = to;
        out.reverse = reverse;
        return out;
    }
    /// Returns the keys of all pages.
    Keys keys(port::Request request, std::uint32_t node = 1) {
        Keys out;
        for (Bytes page;; request.page = page, request.has_page = true) {
            const Answer answer = cluster.call(node, request);
            EXPECT_TRUE(answer.ok()) << answer.value();
            for (const Answer::One& item : answer.items) out.push_back(item.key);
            if (!answer.has_page) return out;
            page = answer.page;
        }
    }
    /// Makes a write that only nodes 1 and 3 store. Node 2 does not receive its hint either.
    void write_without_node_2(port::Request write) {
        cluster.hold_back("push_hint");
        cluster.cut(1, 2);
        ASSERT_TRUE(cluster.call(1, write).ok());
        cluster.cut(1, 2, false);
    }

    TestCluster cluster{grouped(4)};  ///< Node 4 is not a replica.
    std::size_t lines = 0;            ///< The number of entries that replicas have sent.
    const Keys of_ann{"ann/", "ann/1", "ann/2", "ann/3", "ann/4"};
};

TEST_F(Listing, AGroupIsListedInOrderWithAnyPageSize) {
    for (const std::uint32_t limit : {0u, 1u, 2u, 5u})
        for (const std::uint32_t node : {1u, 4u}) {
            port::Request request = list("ann/");
            request.limit = limit;
            EXPECT_EQ(keys(request, node), of_ann);
            request.reverse = true;
            EXPECT_EQ(keys(request, node), Keys(of_ann.rbegin(), of_ann.rend()));
        }
}

TEST_F(Listing, ARangeIncludesItsLowerBoundAndExcludesItsUpperBound) {
    EXPECT_EQ(keys(list("ann/", "ann/2", "ann/4")), (Keys{"ann/2", "ann/3"}));
    EXPECT_EQ(keys(list("", "ann/2", "ann/4", true)), (Keys{"ann/3", "ann/2"}));
    EXPECT_EQ(keys(list("ann/", "ann/3", "ann/2")), Keys{});
    EXPECT_EQ(keys(list("nobody/")), Keys{});
    EXPECT_EQ(keys(list("", "ann/4", "bob/1")).size(), 2u) << "over several groups it filters the table";
}

TEST_F(Listing, AListThatExactlyFillsItsPageHasNoNextPage) {
    port::Request request = list("ann/");
    request.limit = 5;
    EXPECT_FALSE(cluster.call(1, request).has_page);
    request.limit = 4;
    EXPECT_TRUE(cluster.call(1, request).has_page);
}

TEST_F(Listing, OneReplicaSendsTheEntriesAndTheOthersSendOnlyAHash) {
    port::Request request = list("ann/");
    request.consistency = all;
    EXPECT_EQ(keys(request), of_ann);
    EXPECT_EQ(cluster.said("scan_response"), 2u);
    EXPECT_EQ(lines, 0u);
    EXPECT_EQ(keys(request, 4), of_ann);
    EXPECT_EQ(lines, 5u) << "to a node that is no owner";
    cluster.at(1).engine->needs_disk = true;
    EXPECT_EQ(keys(request), of_ann);
    EXPECT_EQ(lines, 5u) << "the hashes wait for the disk";
}

TEST_F(Listing, AShortListNeedsNoWorkerThread) {
    port::Request request = list("ann/");
    request.consistency = one;
    const auto answer = cluster.at(1).take(cluster.at(1).send(request));
    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->items.size(), 5u);
}

TEST_F(Listing, ALongListIsReadOnAWorkerThread) {
    for (int i = 0; i < 300; ++i) ASSERT_TRUE(cluster.put(1, kit::text("many/", 1000 + i), "value", all).ok());
    port::Request request = list("many/");
    request.consistency = one;
    EXPECT_FALSE(cluster.at(1).take(cluster.at(1).send(request)));
    EXPECT_EQ(keys(list("many/")).size(), 300u);
}

TEST_F(Listing, AReplicaWhoseHashDiffersIsAskedForItsEntries) {
    write_without_node_2(TestNode::put_request("ann/5", "new"));
    write_without_node_2(TestNode::order_of(port::Call::remove, "ann/1"));
    EXPECT_EQ(keys(list("ann/"), 2), (Keys{"ann/", "ann/2", "ann/3", "ann/4", "ann/5"}));
    EXPECT_EQ(lines, 6u);
}

TEST_F(Listing, AListSucceedsIfTheReplicaChosenToSendTheEntriesFails) {
    cluster.silence(4, 1);
    EXPECT_EQ(keys(list("ann/"), 4), of_ann);
    cluster.at(1).engine->fail_reads = fail(Code::corrupt, "a block's checksum does not hold");
    EXPECT_EQ(keys(list("ann/"), 1), of_ann);
}

TEST_F(Listing, AKeyGroupWithTheSameNameInAnotherTableIsNotListed) {
    port::CreateTable orders = new_table("orders");
    orders.table.group_by = "0x2f";
    const port::Ticket made = cluster.at(1).ask({orders});
    cluster.run(seconds(2));
    ASSERT_EQ(cluster.at(1).take(made).value().table.value().group_by, "/");
    port::Request put = TestNode::put_request("ann/9", "order"), listed = list("ann/");
    put.table = listed.table = "orders";
    ASSERT_TRUE(cluster.call(1, put).ok());
    EXPECT_EQ(keys(list("ann/")), of_ann);
    listed.reverse = true;
    EXPECT_EQ(keys(listed), Keys{"ann/9"});
}

TEST_F(Listing, KeyExplainFindsAKeyAtTheTokenOfItsGroup) {
    EXPECT_EQ(cluster.explain(4, "ann/3").token, kit::hash64("ann"));
    EXPECT_EQ(cluster.explain(4, "ann/3").joined.versions.size(), 1u);
}

TEST(GroupBySetting, IsRejectedIfTheSeparatorIsNotOneByte) {
    TestCluster cluster(3);
    port::CreateTable carts = new_table("carts");
    carts.table.group_by = "::";
    const port::Ticket made = cluster.at(1).ask({carts});
    cluster.run(seconds(2));
    EXPECT_NE(cluster.at(1).take(made).value().value().find("group-by must be a single byte"), std::string::npos);
}

}  // namespace
}  // namespace ashlar::test
