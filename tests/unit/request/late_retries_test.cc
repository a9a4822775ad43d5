// A retry that the nodes no longer recognise never undoes a later write, and new writes are not mistaken for one.
#include <gtest/gtest.h>

#include "kit/request_id.h"
#include "test_cluster.h"

namespace ashlar::test {
namespace {

using port::Call;

/// The parameters are the number of nodes and the resolver.
class LateRetry : public testing::TestWithParam<std::pair<std::uint32_t, const char*>> {
protected:
    LateRetry() { cluster_.run(seconds(2)); }

    /// Gives the request an ID from a clock that is `lead` ahead, and marks it as a possible retry, as HTTP does.
    port::Request timed(port::Request request, Duration lead = {}) {
        const std::int64_t ms = (cluster_.at(1).now.wall + lead).us / 1000;
        for (std::size_t i = 0; i < 6; ++i) request.request.bytes[i] = static_cast<std::uint8_t>(ms >> (40 - 8 * i));
        kit::mark_as_timed(request.request);
        ++ids_;
        for (std::size_t i = 0; i < 4; ++i) request.request.bytes[8 + i] = static_cast<std::uint8_t>(ids_ >> (8 * i));
        request.repeated = true;
        return request;
    }
    static port::Request removal() { return TestNode::order_of(Call::remove, "key"); }
    bool succeeds(const port::Request& request, std::uint32_t node = 1) {
        const Answer answer = cluster_.call(node, request);
        EXPECT_TRUE(answer.ok()) << answer.value();
        return answer.ok();
    }
    /// Overwrites the key more often than its entry has room for request records.
    void overwrite_often() {
        for (int i = 0; i < 130; ++i) {
            cluster_.run(milliseconds(10));
            ASSERT_TRUE(succeeds(timed(overwriting("later")), nodes_));
        }
    }
    void restart_all() {
        cluster_.run(seconds(1));
        for (std::uint32_t node = 1; node <= nodes_; ++node) cluster_.at(node).restart();
        cluster_.run(seconds(3));
    }
    void expect_unknown_outcome(const port::Request& retry, std::uint32_t node = 1) {
        const Answer answer = cluster_.call(node, retry);
        ASSERT_FALSE(answer.ok());
        EXPECT_EQ(answer.failure->reason, wire::Reason::outcome_unknown) << answer.value();
        EXPECT_TRUE(answer.failure->may_have_landed);
    }
    std::string value() { return cluster_.get(1, "key", all).value(); }
    bool keeps_siblings() const { return View(GetParam().second) != "last_write_wins"; }

    const std::uint32_t nodes_ = GetParam().first;
    TestCluster cluster_{ClusterOptions{nodes_, std::min(nodes_, 3u), GetParam().second}};
    std::uint32_t ids_ = 0;
};

INSTANTIATE_TEST_SUITE_P(Tables, LateRetry,
                         testing::Values(std::pair{1u, "dotted_version_vector"}, std::pair{1u, "last_write_wins"},
                                         std::pair{3u, "dotted_version_vector"}, std::pair{3u, "crdt"},
                                         std::pair{4u, "last_write_wins"}));

TEST_P(LateRetry, ReplacesNoLaterValueAfterARestart) {
    overwrite_often();
    const port::Request put = timed(overwriting("first")), remove = timed(removal());
    ASSERT_TRUE(succeeds(put) && succeeds(remove));
    overwrite_often();
    restart_all();
    for (const port::Request& retry : {put, remove}) expect_unknown_outcome(retry, nodes_);
    EXPECT_EQ(value(), "later");
}

/// Only the node with the full disk recognises the retry. The replica to which it forwards the write has restarted.
TEST_P(LateRetry, ReplacesNoLaterValueIfAFullDiskPassesItToAnotherReplica) {
    overwrite_often();
    port::Request put = timed(overwriting("first")), remove = timed(removal());
    ASSERT_TRUE(succeeds(put) && succeeds(remove));
    overwrite_often();
    cluster_.run(seconds(1));
    for (std::uint32_t node = 2; node <= nodes_; ++node) cluster_.at(node).restart();
    cluster_.run(seconds(3));
    cluster_.at(1).engine->refuse_writes = fail(Code::no_space, "the disk is full");
    for (const bool is_marked : {true, false}) {
        put.repeated = remove.repeated = is_marked;
        for (const port::Request& retry : {put, remove}) {
            nodes_ == 1 ? (void)succeeds(retry) : expect_unknown_outcome(retry);
            EXPECT_EQ(value(), "later");
        }
    }
}

TEST_P(LateRetry, BringsNoRemovedKeyBack) {
    overwrite_often();
    ASSERT_TRUE(succeeds(timed(removal())));
    const port::Request blind = timed(TestNode::put_request("key", "first"));
    const port::Request if_absent = timed(TestNode::order_of(Call::put_if, "key", "first"));
    ASSERT_TRUE(succeeds(if_absent) && succeeds(blind));
    overwrite_often();
    ASSERT_TRUE(succeeds(timed(removal())));
    restart_all();
    for (const port::Request& retry : {blind, if_absent}) expect_unknown_outcome(retry);
    EXPECT_EQ(value(), "(none)");
}

TEST_P(LateRetry, IsRejectedIfALaterRemovalMayHaveBeenPurged) {
    const port::Request put = timed(overwriting("first"), seconds(-601));
    restart_all();
    expect_unknown_outcome(put);
    EXPECT_TRUE(succeeds(timed(removal(), seconds(-601))));
}

TEST_P(LateRetry, IsAppliedIfTheKeyHasNotChangedSinceItsIdWasCreated) {
    ASSERT_TRUE(succeeds(timed(overwriting("earlier"))));
    cluster_.run(seconds(1));
    const port::Request put = timed(overwriting("never arrived"));
    restart_all();
    EXPECT_TRUE(succeeds(put));
    EXPECT_EQ(value(), "never arrived");
}

TEST_P(LateRetry, IsAppliedToABusyKeyIfTheReplicasRememberAllRequestsSinceItsId) {
    const port::Request put = timed(overwriting("slow"));
    overwrite_often();
    EXPECT_TRUE(succeeds(put));
    EXPECT_EQ(value(), "slow");
}

TEST_P(LateRetry, WithAContextBecomesASiblingOfALaterValue) {
    ASSERT_TRUE(succeeds(timed(overwriting("earlier"))));
    const Bytes context = cluster_.get(1, "key").item.context;
    const port::Request put = timed(TestNode::order_of(Call::put, "key", "never arrived", context));
    overwrite_often();
    restart_all();
    keeps_siblings() ? (void)succeeds(put) : expect_unknown_outcome(put);
    EXPECT_EQ(value(), keeps_siblings() ? "(2 siblings)" : "later");
}

TEST_P(LateRetry, FromAFastClockIsRecognisedByItsRecord) {
    const port::Request put = timed(overwriting("first"), seconds(300));
    ASSERT_TRUE(succeeds(put));
    overwrite_often();
    restart_all();
    EXPECT_TRUE(succeeds(put));
    EXPECT_EQ(value(), "later");
}

TEST_P(LateRetry, FromAFastClockReplacesNoLaterValueOnceItsRecordHasBeenDisplaced) {
    for (int i = 0; i < 64; ++i) ASSERT_TRUE(succeeds(timed(overwriting("earlier"), seconds(3))));
    const port::Request put = timed(overwriting("first"), seconds(3));
    ASSERT_TRUE(succeeds(put));
    overwrite_often();
    cluster_.run(seconds(3));
    restart_all();
    (void)cluster_.call(1, put);
    EXPECT_EQ(value(), "later");
}

TEST_P(LateRetry, IsAssumedOnlyIfTheClientMarksItOrIsNotKnownToMarkItsRetries) {
    restart_all();
    overwrite_often();
    port::Request from_slow_clock = timed(overwriting("slow"), seconds(-3600));
    from_slow_clock.repeated = false;
    from_slow_clock.omits_repeated = true;
    expect_unknown_outcome(from_slow_clock);
    from_slow_clock.omits_repeated = false;
    EXPECT_TRUE(succeeds(from_slow_clock));
}

TEST_P(LateRetry, IsNotAppliedByACoordinatorThatMissedTheFirstAttempt) {
    if (nodes_ == 1) return;
    overwrite_often();
    const port::Request put = timed(overwriting("first"));
    cluster_.isolate(3);
    cluster_.hold_back("push_hint");
    ASSERT_TRUE(succeeds(put));
    cluster_.isolate(3, false);
    overwrite_often();
    (void)cluster_.call(3, put);
    EXPECT_EQ(value(), "later");
}

TEST_P(LateRetry, KeepsItsOwnFirstAttemptFromReplacingLaterWrites) {
    if (nodes_ == 1) return;
    overwrite_often();
    port::Request put = timed(overwriting("first"));
    cluster_.hold_back("push_hint");
    cluster_.hold_back_comparisons();
    cluster_.isolate(3);
    ASSERT_TRUE(succeeds(put));
    for (int i = 0; i < 130; ++i) ASSERT_TRUE(succeeds(timed(overwriting("later"))));
    cluster_.isolate(3, false);
    cluster_.run(seconds(1));
    put.repeated = false;
    expect_unknown_outcome(put, 3);
    EXPECT_EQ(value(), "later");
}

class LateRetryInFiveNodes : public LateRetry {};
INSTANTIATE_TEST_SUITE_P(Tables, LateRetryInFiveNodes, testing::Values(std::pair{5u, "dotted_version_vector"}));

TEST_P(LateRetryInFiveNodes, IsNotAssumedJustBecauseMostReplicasAreDown) {
    cluster_.lose({2, 3});
    for (const char* next : {"one", "two", "three"}) EXPECT_TRUE(succeeds(timed(overwriting(next))));
}

class LateCrdtRetry : public LateRetry {
protected:
    const Bytes head{"\315crdt\1\1\0", 8}, add = head + "\2\1a", other = head + "\2\1b", remove = head + "\3\1a";

    /// Adds an element through the node `via`, removes it again through node 3, and returns the first request.
    port::Request add_and_remove(std::uint32_t via) {
        const port::Request first = timed(TestNode::put_request("key", add));
        EXPECT_TRUE(succeeds(first, via));
        EXPECT_EQ(cluster_.said("forward_start"), 1u);
        for (const Bytes& next : {remove, other}) EXPECT_TRUE(succeeds(timed(TestNode::put_request("key", next)), 3));
        return first;
    }
};
INSTANTIATE_TEST_SUITE_P(Tables, LateCrdtRetry, testing::Values(std::pair{3u, "crdt"}));

TEST_P(LateCrdtRetry, DoesNotAddARemovedElementAgain) {
    const port::Request first = timed(TestNode::put_request("key", add));
    ASSERT_TRUE(succeeds(first));
    restart_all();
    ASSERT_TRUE(succeeds(timed(TestNode::put_request("key", other))));
    EXPECT_TRUE(succeeds(first)) << "the value still remembers the operation";
    for (int i = 0; i < 40; ++i) ASSERT_TRUE(succeeds(timed(TestNode::put_request("key", i % 2 == 0 ? add : remove))));
    restart_all();
    const std::string before = value();
    (void)cluster_.call(1, first);
    EXPECT_EQ(value(), before);
}

TEST_P(LateCrdtRetry, IsNotAppliedByANodeThatForwardedTheFirstAttemptWhileItsDiskWasFull) {
    cluster_.at(1).engine->refuse_writes = fail(Code::no_space, "the disk is full");
    const port::Request first = add_and_remove(1);
    cluster_.at(1).engine->refuse_writes.reset();
    EXPECT_EQ(value(), R"(["b"])");
    cluster_.run(seconds(5));
    expect_unknown_outcome(first);
    EXPECT_EQ(value(), R"(["b"])");
}

TEST_P(LateCrdtRetry, IsNotAppliedByANodeThatForwardedTheFirstAttemptAndHasMissedTheLaterWrites) {
    cluster_.at(1).engine->refuse_writes = fail(Code::no_space, "the disk is full");
    const port::Request first = add_and_remove(1);
    cluster_.at(1).engine->refuse_writes.reset();
    expect_unknown_outcome(first);
    EXPECT_EQ(value(), R"(["b"])");
}

TEST_P(LateCrdtRetry, IsRecognisedByANodeThatForwardedTheFirstAttemptAndHasNotReceivedIt) {
    const Bytes by_one = head + "\1\2";
    const port::Request increment = timed(TestNode::put_request("key", by_one));
    cluster_.at(1).engine->refuse_writes = fail(Code::no_space, "the disk is full");
    ASSERT_TRUE(succeeds(increment));
    cluster_.at(1).engine->refuse_writes.reset();
    EXPECT_TRUE(succeeds(increment));
    EXPECT_EQ(value(), "1");
}

/// Node 1 looks up its own entry, but its part of the following quorum read fails.
TEST_P(LateCrdtRetry, KeepsAWriteThatOnlyItsCoordinatorHas) {
    cluster_.hold_back("push_hint");
    cluster_.hold_back_comparisons();
    TestNode& node = cluster_.at(1);
    node.engine->refuse_writes = fail(Code::no_space, "the disk is full");
    const port::Request first = timed(TestNode::put_request("key", add));
    ASSERT_TRUE(succeeds(first));
    node.engine->refuse_writes.reset();
    cluster_.isolate(1);
    ASSERT_TRUE(cluster_.put(1, "key", other, Consistency{Level::one}).ok());
    cluster_.isolate(1, false);

    node.engine->needs_disk = true;
    node.engine->updates = 0;
    const port::Ticket ticket = node.send(first);
    node.engine->fail_reads = fail(Code::io, "the read has failed");
    cluster_.run(milliseconds(100));
    const auto answer = node.take(ticket);
    ASSERT_TRUE(answer);
    EXPECT_TRUE(answer->ok()) << answer->value();
    EXPECT_EQ(node.engine->updates, 0u) << "the entry of the other replicas must be merged with this node's own";
    node.engine->fail_reads.reset();
    EXPECT_EQ(value(), R"(["a","b"])");
}

/// Node 5 is not a replica of the key, and prefers node 1 as the coordinator.
class ForwardedCrdtRetry : public LateCrdtRetry {};
INSTANTIATE_TEST_SUITE_P(Tables, ForwardedCrdtRetry, testing::Values(std::pair{5u, "crdt"}));

TEST_P(ForwardedCrdtRetry, IsRecognisedByTheSameCoordinator) {
    EXPECT_TRUE(succeeds(add_and_remove(5), 5));
    EXPECT_EQ(value(), R"(["b"])");
}

TEST_P(ForwardedCrdtRetry, IsNotAppliedByAnotherCoordinator) {
    const port::Request first = add_and_remove(5);
    cluster_.cut(5, 1);
    expect_unknown_outcome(first, 5);
    EXPECT_EQ(value(), R"(["b"])");
}

TEST_P(ForwardedCrdtRetry, IsNotAppliedByAnotherCoordinatorAfterTheForwardingNodeHasRestarted) {
    const port::Request first = add_and_remove(5);
    cluster_.run(seconds(1));
    cluster_.at(5).restart();
    cluster_.run(seconds(3));
    cluster_.cut(5, 1);
    expect_unknown_outcome(first, 5);
    EXPECT_EQ(value(), R"(["b"])");
}

TEST_P(ForwardedCrdtRetry, IsNotAssumedForANewOperationOnABusyKey) {
    const port::Request late = timed(TestNode::put_request("key", add));
    add_and_remove(5);
    cluster_.cut(5, 1);
    EXPECT_TRUE(succeeds(late, 5));
    EXPECT_EQ(value(), R"(["a","b"])");
}

}  // namespace
}  // namespace ashlar::test
