// Durability, retries, limits and deadlines on a single node.
#include <gtest/gtest.h>

#include <limits>

#include "kit/context.h"
#include "kit/entry.h"
#include "kit/text.h"
#include "request/versions/client_context.h"
#include "test_node.h"

namespace ashlar::test {
namespace {

RequestId id_of(std::uint8_t n) {
    RequestId id;
    id.bytes[0] = n;
    return id;
}

TEST(NodeSync, AlwaysWaitsForTheSyncThatCoversIt) {
    TestNode stage;
    stage.settle();
    auto first = stage.send(TestNode::put_request("a", "1"));
    EXPECT_FALSE(stage.take(first)) << "applied is not acknowledged";
    EXPECT_TRUE(stage.works.empty()) << "a sync waits for the turn's end";
    auto second = stage.send(TestNode::put_request("b", "2"));
    stage.step(port::TurnEnded{});
    ASSERT_EQ(stage.works.size(), 1u);
    auto late = stage.send(TestNode::put_request("c", "3"));
    stage.step(port::TurnEnded{});
    EXPECT_EQ(stage.works.size(), 1u) << "one sync at a time";
    ASSERT_TRUE(stage.run_one(port::WorkQueue::sync));
    EXPECT_TRUE(stage.take(first));
    EXPECT_TRUE(stage.take(second)) << "one sync for all that waited";
    EXPECT_FALSE(stage.take(late)) << "applied after the sync began";
    stage.step(port::TurnEnded{});
    ASSERT_TRUE(stage.run_one(port::WorkQueue::sync));
    EXPECT_TRUE(stage.take(late));
    EXPECT_EQ(stage.engine->syncs, 2u);
}

TEST(NodeSync, IntervalAndNeverAnswerAtOnceAndAreWrittenSoon) {
    TestNode stage;
    port::Request request = TestNode::put_request("a", "1");
    request.sync = Sync::never;
    auto answer = stage.take(stage.send(request));
    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->item.achieved.synced, 0u);
    EXPECT_EQ(answer->item.achieved.answered, 1u);
    stage.step(port::TurnEnded{});
    EXPECT_LE(stage.woken_at, stage.now.steady + milliseconds(10));
    stage.pass(milliseconds(10));
    stage.step(port::Woken{});
    ASSERT_EQ(stage.engine->depths.size(), 1u);
    EXPECT_EQ(stage.engine->depths[0], SyncDepth::written);
    stage.settle();
    request.sync = Sync::interval;
    request.item.key = "b";
    ASSERT_TRUE(stage.take(stage.send(request)));
    stage.pass(milliseconds(1000));
    stage.step(port::Woken{});
    EXPECT_EQ(stage.engine->depths.back(), SyncDepth::synced);
}

TEST(NodeSync, AFailedSyncRefusesEveryWaiterAndSaysTheWriteMayLand) {
    TestNode stage;
    stage.engine->fail_sync = fail(Code::io, "the disk is gone");
    Answer answer = stage.put("a", "1");
    ASSERT_FALSE(answer.ok());
    EXPECT_EQ(answer.failure->error.code, Code::io);
    EXPECT_NE(answer.failure->error.detail.find("may still land"), std::string::npos);
    EXPECT_FALSE(answer.failure->retry_safe) << "it would be a second write";
    EXPECT_EQ(stage.get("a").item.values.size(), 1u) << "reads go on";
}

TEST(NodeWrites, EngineRefusalsReachTheClient) {
    TestNode stage;
    for (Code code : {Code::overloaded, Code::no_space, Code::closed}) {
        stage.engine->refuse_writes = fail(code, "because");
        Answer answer = stage.put("a", "1");
        ASSERT_FALSE(answer.ok());
        EXPECT_EQ(answer.failure->error.code, code);
        EXPECT_TRUE(answer.failure->retry_safe);
        EXPECT_EQ(answer.failure->retry_after.us > 0, code == Code::overloaded);
    }
    stage.engine->needs_disk = true;
    stage.engine->fail_reads = fail(Code::corrupt, "bad block");
    EXPECT_EQ(stage.get("a").failure->error.code, Code::corrupt);
    EXPECT_EQ(stage.remove("a").failure->error.code, Code::corrupt);
}

TEST(NodeWrites, AddsAreBoundedAtAdmission) {
    TestNode stage;
    EXPECT_EQ(stage.put("", "v").failure->error.code, Code::invalid_request);
    Bytes value(10 * 1024, 'v');
    Answer large = stage.put("k", value);
    ASSERT_FALSE(large.ok());
    EXPECT_NE(large.failure->error.detail.find("10240"), std::string::npos) << large.failure->error.detail;
    EXPECT_NE(large.failure->error.detail.find("10241"), std::string::npos);
    value.pop_back();
    EXPECT_TRUE(stage.put("k", value).ok());
    EXPECT_TRUE(stage.put("empty", "").ok());
    EXPECT_EQ(stage.get("empty").item.values.size(), 1u) << "empty values are values";
    port::Request request = TestNode::put_request("k", "v");
    request.table = "nowhere";
    EXPECT_EQ(stage.call(request).failure->error.code, Code::not_found);
    request = TestNode::put_request("k", "v");
    request.consistency = Consistency{Level::count, 2};
    EXPECT_EQ(stage.call(request).failure->error.code, Code::invalid_request);
    request = TestNode::put_request("k", "v");
    request.deadline = stage.now.steady;
    EXPECT_EQ(stage.call(request).failure->error.code, Code::timed_out);
}

TEST(NodeWrites, ARetryWithItsIdIsTheSameWrite) {
    TestNode stage;
    port::Request request = TestNode::put_request("k", "v");
    request.request = id_of(1);
    Answer first = stage.call(request);
    Answer again = stage.call(request);
    EXPECT_EQ(first.item.context, again.item.context);
    EXPECT_EQ(stage.get("k").value(), "v");
    EXPECT_EQ(stage.engine->applies, 1u);
    request.request = id_of(2);
    stage.call(request);
    EXPECT_EQ(stage.get("k").item.values.size(), 2u) << "another id is another write";
}

TEST(NodeWrites, ARetryBeforeTheSyncWaitsForIt) {
    TestNode stage;
    port::Request request = TestNode::put_request("k", "v");
    request.request = id_of(1);
    auto first = stage.send(request);
    auto again = stage.send(request);
    EXPECT_FALSE(stage.take(again)) << "its answer would promise what is not durable";
    stage.settle();
    EXPECT_TRUE(stage.take(first)->ok());
    EXPECT_TRUE(stage.take(again)->ok());
    EXPECT_EQ(stage.engine->applies, 1u);
}

TEST(NodeWrites, ARetryIsKnownAcrossARestartFromMemoryAndFromTheDisk) {
    for (bool needs_disk : {false, true}) {
        TestNode stage;
        port::Request request = TestNode::put_request("k", "v");
        request.request = id_of(1);
        stage.call(request);
        stage.restart();
        stage.engine->needs_disk = needs_disk;
        ASSERT_TRUE(stage.call(request).ok());
        EXPECT_EQ(stage.engine->applies, 1u) << needs_disk;
        EXPECT_EQ(stage.get("k").value(), "v");
    }
}

TEST(NodeWrites, APutIfSentAgainIsStillStored) {
    TestNode stage;
    port::Request request = TestNode::order_of(port::Call::put_if, "k", "v");
    request.request = id_of(1);
    EXPECT_TRUE(stage.call(request).stored);
    EXPECT_TRUE(stage.call(request).stored);
    stage.restart();
    EXPECT_TRUE(stage.call(request).stored);
    request.request = id_of(2);
    EXPECT_FALSE(stage.call(request).stored);
}

TEST(NodeWrites, AKeyOverItsSiblingLimitTakesOnlyWritesWithAContext) {
    port::Limits limits;
    limits.siblings_warn = 2;
    limits.siblings_refuse = 3;
    TestNode stage(limits);
    for (int i = 0; i < 3; ++i) EXPECT_TRUE(stage.put("k", kit::text(i)).ok());
    Answer refused = stage.put("k", "one more");
    ASSERT_FALSE(refused.ok());
    EXPECT_EQ(refused.failure->error.code, Code::invalid_request);
    EXPECT_NE(refused.failure->error.detail.find("3 siblings"), std::string::npos) << refused.failure->error.detail;
    EXPECT_GE(stage.host->meter().value("request_siblings_warned"), 2);
    EXPECT_TRUE(stage.put("k", "merged", stage.get("k").item.context).ok());
    EXPECT_EQ(stage.get("k").value(), "merged");
    EXPECT_TRUE(stage.put("k", "again").ok());
}

TEST(NodeWrites, AContextBeyondTheLeaseIsRefused) {
    TestNode stage;
    kit::CausalContext context;
    context.raise(Actor{stage.ledger->state().node, 1, 0}, std::uint64_t{1} << 40);
    Bytes causal, wrapped;
    kit::Writer writer(causal);
    context.encode(writer);
    request::wrap_context({TableId{1}, kit::resolver_tag("dotted_version_vector"), "key"}, request::Given{causal}, wrapped);
    Answer answer = stage.put("k", "v", wrapped);
    ASSERT_FALSE(answer.ok());
    EXPECT_EQ(answer.failure->error.code, Code::invalid_request);
    EXPECT_TRUE(stage.put("k", "v").ok());
}

TEST(NodeWrites, AWriterThatNeverReadsAgainKeepsAShortContext) {
    TestNode stage;
    Bytes context;
    for (int i = 0; i < 500; ++i) {
        stage.put(kit::text("other ", i), "x");
        Answer answer = stage.put("k", kit::text(i), context);
        ASSERT_TRUE(answer.ok());
        context = answer.item.context;
    }
    EXPECT_EQ(stage.get("k").value(), "499");
    EXPECT_LT(context.size(), 60u);
}

TEST(NodeWrites, OneReadModifyWritePerKeyAtATime) {
    TestNode stage;
    stage.put("k", "0");
    stage.engine->needs_disk = true;
    std::vector<port::Ticket> tickets;
    for (int i = 1; i <= 5; ++i) {
        port::Request request = TestNode::put_request("k", "");
        Bytes value = kit::text(i);
        request.item.value = value;
        request.item.overwrite = true;
        tickets.push_back(stage.send(request));
    }
    EXPECT_EQ(stage.works.size(), 1u) << "the others wait in line";
    stage.settle();
    for (port::Ticket ticket : tickets) EXPECT_TRUE(stage.take(ticket)->ok());
    stage.engine->needs_disk = false;
    EXPECT_EQ(stage.get("k").value(), "5") << "each built on the one before";
}

TEST(NodeWrites, AnOrderInLineIsLetGoAtItsDeadlineAndTheLineGoesOn) {
    TestNode stage;
    stage.put("k", "0");
    stage.engine->needs_disk = true;
    port::Request request = TestNode::put_request("k", "1");
    request.item.overwrite = true;
    auto holder = stage.send(request);
    request.deadline = stage.now.steady + milliseconds(5);
    request.item.value = "2";
    auto hasty = stage.send(request);
    request.deadline = Instant{};
    request.item.value = "3";
    auto last = stage.send(request);
    stage.pass(milliseconds(5));
    stage.step(port::Woken{});
    auto refused = stage.take(hasty);
    ASSERT_TRUE(refused);
    EXPECT_EQ(refused->failure->error.code, Code::timed_out);
    EXPECT_TRUE(refused->failure->retry_safe) << "nothing of it was done";
    stage.settle();
    EXPECT_TRUE(stage.take(holder)->ok());
    EXPECT_TRUE(stage.take(last)->ok());
    stage.engine->needs_disk = false;
    EXPECT_EQ(stage.get("k").value(), "3");
}

TEST(NodeWrites, ADeadlineDuringTheSyncSaysTheWriteMayLand) {
    TestNode stage;
    port::Request request = TestNode::put_request("k", "v");
    request.deadline = stage.now.steady + milliseconds(5);
    auto ticket = stage.send(request);
    stage.step(port::TurnEnded{});
    EXPECT_LE(stage.woken_at, request.deadline);
    stage.pass(milliseconds(5));
    stage.step(port::Woken{});
    auto answer = stage.take(ticket);
    ASSERT_TRUE(answer);
    EXPECT_EQ(answer->failure->error.code, Code::timed_out);
    EXPECT_NE(answer->failure->error.detail.find("may still land"), std::string::npos);
    EXPECT_FALSE(answer->failure->retry_safe);
    stage.settle();
    EXPECT_EQ(stage.get("k").value(), "v");
}

TEST(NodeWrites, MoreWaitingOrdersThanTheLimitAreRefused) {
    port::Limits limits;
    limits.requests_in_flight = 3;
    TestNode stage(limits);
    std::vector<port::Ticket> tickets;
    for (int i = 0; i < 3; ++i) tickets.push_back(stage.send(TestNode::put_request(i == 0 ? "a" : "b", "v")));
    auto refused = stage.take(stage.send(TestNode::put_request("c", "v")));
    ASSERT_TRUE(refused);
    EXPECT_EQ(refused->failure->error.code, Code::overloaded);
    EXPECT_GT(refused->failure->retry_after.us, 0);
    stage.settle();
    EXPECT_TRUE(stage.put("c", "v").ok());
}

TEST(NodeWrites, ManyBlindPutsOfAColdKeyMeetTheLimitToo) {
    port::Limits limits;
    limits.siblings_warn = 5;
    limits.siblings_refuse = 10;
    TestNode stage(limits);
    stage.put("k", "first");
    stage.engine->needs_disk = true;  // the key must be read from the disk
    int admitted = 0;
    for (int i = 0; i < 100; ++i) admitted += stage.put("k", std::to_string(i)).ok() ? 1 : 0;
    EXPECT_GE(admitted, 9);
    EXPECT_LE(admitted, 9 + 16);
}

TEST(NodeWrites, TimeToLive) {
    TestNode stage;
    port::Request request = TestNode::put_request("k", "v");
    request.item.has_ttl = true;
    request.item.ttl = seconds(10);
    ASSERT_TRUE(stage.call(request).ok());
    Answer before = stage.get("k");
    EXPECT_EQ(before.value(), "v");
    EXPECT_EQ(before.item.versions[0].expires, stage.now.wall + seconds(10));
    stage.pass(seconds(11));
    EXPECT_EQ(stage.get("k").value(), "(none)");
    request.item.expires = stage.now.wall + seconds(20);
    request.deadline = Instant{};
    ASSERT_TRUE(stage.call(request).ok());
    EXPECT_EQ(stage.get("k").item.versions[0].expires, *request.item.expires) << "it goes before a time to live";
    for (const WallTime never :
         {stage.now.wall, WallTime{0}, WallTime{-1}, WallTime{std::numeric_limits<std::int64_t>::max()}}) {
        request.item.expires = never;
        request.deadline = Instant{};
        EXPECT_EQ(stage.call(request).failure->error.code, Code::invalid_request) << never.us;
    }
    request.item.expires = {};
    request.item.ttl = seconds(-1);
    request.deadline = Instant{};
    EXPECT_EQ(stage.call(request).failure->error.code, Code::invalid_request);
}

}  // namespace
}  // namespace ashlar::test
