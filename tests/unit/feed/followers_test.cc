// Tests the change feed call `changes` in a cluster: what it delivers, when it begins a snapshot, and what it costs.
#include "features/feed/position.h"
#include "feed_cluster.h"
#include "kit/text.h"

namespace ashlar::test {
namespace {

using Copy = std::map<Bytes, Bytes>;

class ChangeFeedTest : public testing::Test {
protected:
    explicit ChangeFeedTest(const ClusterOptions& options = {}) : cluster_(options) {
        EXPECT_TRUE(cluster_.alter({{"changes", "1h"}}).ok());
    }
    Answer page(std::uint32_t node = 1) { return cluster_.finish(node, cluster_.begin(node, position_, {})).value(); }
    void apply(const Answer& answer) {
        ASSERT_TRUE(answer.ok()) << answer.value();
        if (answer.followed.snapshot_begins) ++snapshots_, copy_.clear();
        for (const Answer::One& change : answer.items) {
            copy_.erase(change.key);
            if (!change.values.empty()) copy_[change.key] = change.values.front();
        }
        delivered_ += answer.items.size();
        position_ = answer.position;
    }
    void catch_up(std::uint32_t node = 1) {
        for (int pages = 0; pages < 100 && !HasFatalFailure(); ++pages) {
            const Answer answer = page(node);
            apply(answer);
            if (answer.followed.is_caught_up) return;
        }
        ADD_FAILURE() << "the follower did not catch up";
    }
    void crash(std::uint32_t node) {
        cluster_.isolate(node);
        cluster_.at(node).restart();
        cluster_.bring_back(node);
    }
    void restart_cleanly(std::uint32_t node) {
        cluster_.at(node).step(port::StopAsked{});
        for (int i = 0; i < 100 && !cluster_.at(node).is_stopped; ++i) cluster_.run(milliseconds(100));
        ASSERT_TRUE(cluster_.at(node).is_stopped);
        crash(node);
    }

    FeedCluster cluster_;
    Bytes position_;
    Copy copy_;
    std::size_t snapshots_ = 0, delivered_ = 0;
};

TEST_F(ChangeFeedTest, AFollowerBeginsWithASnapshotAndCanContinueAtAnyNode) {
    cluster_.write("a", "1");
    cluster_.write("b", "1");
    catch_up(1);
    EXPECT_EQ(copy_, (Copy{{"a", "1"}, {"b", "1"}}));
    cluster_.write("a", "2");
    cluster_.remove("b");
    catch_up(2);
    catch_up(3);
    EXPECT_EQ(copy_, (Copy{{"a", "2"}}));
    EXPECT_EQ(snapshots_, 1u);
    EXPECT_EQ(delivered_, 4u) << "the records of three replicas deliver a key once";
}

TEST_F(ChangeFeedTest, AWaitingFollowerCausesNoMessagesUntilAWriteWakesIt) {
    catch_up();
    const port::Ticket ticket = cluster_.begin(1, position_, seconds(20));
    EXPECT_FALSE(cluster_.finish(1, ticket, seconds(1)));
    const std::uint64_t messages = cluster_.feed_messages();
    EXPECT_FALSE(cluster_.finish(1, ticket, seconds(10)));
    EXPECT_EQ(cluster_.feed_messages(), messages);
    cluster_.write("a", "1", 2);
    apply(cluster_.finish(1, ticket, milliseconds(50)).value());
    EXPECT_EQ(copy_, (Copy{{"a", "1"}}));
}

TEST_F(ChangeFeedTest, ACallWhoseDeadlinePassedDuringAPauseDoesNotWaitLongForItsListing) {
    apply(page());
    cluster_.hold_back("log_response");
    cluster_.hold_back("scan_response");
    const port::Ticket ticket = cluster_.begin(1, position_, {});
    EXPECT_FALSE(cluster_.finish(1, ticket, milliseconds(100)));
    cluster_.at(1).pass(seconds(12));
    EXPECT_TRUE(cluster_.finish(1, ticket, seconds(2)));
}

TEST_F(ChangeFeedTest, NoMessagesAreSentWhileNobodyFollows) {
    for (int i = 0; i < 20; ++i) cluster_.write(kit::text(i), "1");
    cluster_.run(seconds(40));
    EXPECT_EQ(cluster_.feed_messages(), 0u);
}

TEST_F(ChangeFeedTest, CleanRestartsAndASingleCrashDoNotForceANewSnapshot) {
    catch_up();
    for (const std::uint32_t node : {1u, 2u, 3u}) {
        cluster_.write(kit::text(node), "1");
        restart_cleanly(node);
    }
    crash(2);
    catch_up();
    EXPECT_EQ(copy_.size(), 3u);
    EXPECT_EQ(snapshots_, 1u);
}

TEST_F(ChangeFeedTest, AfterTwoReplicasCrashAFollowerGetsANewSnapshotWithoutTheRemovedKeys) {
    cluster_.write("gone", "1");
    catch_up();
    cluster_.remove("gone");
    cluster_.write("kept", "1");
    crash(2);
    crash(3);
    catch_up();
    EXPECT_EQ(copy_, (Copy{{"kept", "1"}}));
    EXPECT_EQ(snapshots_, 2u);
}

TEST_F(ChangeFeedTest, ACrashOfASecondReplicaForcesNoSnapshotIfAntiEntropyRanSinceTheFirstCrash) {
    catch_up();
    for (const std::uint32_t node : {2u, 3u}) {
        crash(node);
        for (int i = 0; i < 20; ++i) catch_up(), cluster_.run(seconds(5));
    }
    EXPECT_EQ(snapshots_, 1u);
}

TEST_F(ChangeFeedTest, RecordsOlderThanTheRetentionAreDroppedAndALateFollowerGetsASnapshot) {
    ASSERT_TRUE(cluster_.alter({{"changes", "10s"}}).ok());
    catch_up();
    cluster_.write("a", "1");
    cluster_.run(seconds(15));
    EXPECT_EQ(cluster_.at(1).host->meter().value("change_log_bytes"), 0);
    catch_up();
    EXPECT_EQ(copy_, (Copy{{"a", "1"}}));
    EXPECT_EQ(snapshots_, 2u);
}

TEST_F(ChangeFeedTest, AFollowerDoesNotUseUpTheRateLimitOfWriters) {
    for (int i = 0; i < 50; ++i) cluster_.write(kit::text(i), "1");
    ASSERT_TRUE(cluster_.alter({{"requests-a-second", "5"}}).ok());
    apply(page());
    apply(page());
    ASSERT_EQ(copy_.size(), 50u);
    EXPECT_EQ(page().failure.value().error.code, Code::overloaded);
    cluster_.write("a", "1");
}

TEST_F(ChangeFeedTest, SwitchingTheFeedOffEndsAWaitAndFailsTheNextCall) {
    catch_up();
    const port::Ticket ticket = cluster_.begin(2, position_, seconds(20));
    ASSERT_TRUE(cluster_.alter({{"changes", "0"}}).ok());
    EXPECT_TRUE(cluster_.at(2).take(ticket));
    EXPECT_EQ(page().failure.value().error.code, Code::unsupported);
    EXPECT_LT(ledger::format_of(cluster_.at(1).ledger->state().agreed), 1100u);
}

TEST_F(ChangeFeedTest, ANodeThatIsCutOffDoesNotClaimToHaveCaughtUp) {
    catch_up();
    cluster_.isolate(1);
    cluster_.write("a", "1", 2);
    const Error error = page(1).failure.value().error;
    EXPECT_EQ(error.code, Code::unavailable);
    EXPECT_NE(error.detail.find("change logs of 2 of 3 nodes"), std::string::npos) << error.detail;
    catch_up(2);
    EXPECT_EQ(copy_, (Copy{{"a", "1"}}));
}

TEST_F(ChangeFeedTest, AFollowerThatCaughtUpAfterOneCrashCanContinueWhileAnotherNodeIsDown) {
    catch_up();
    cluster_.hold_back_comparisons();
    const Bytes before = position_;
    crash(2);
    catch_up();
    cluster_.lose({3});
    catch_up();
    position_ = before;
    EXPECT_EQ(page().failure.value().error.code, Code::unavailable) << "nodes 2 and 3 may have acknowledged a write";
}

TEST_F(ChangeFeedTest, FailsWhileAnyNodeIsDownIfTheTableIsWrittenAtLevelOne) {
    ASSERT_TRUE(cluster_.alter({{"write", "one"}}).ok());
    catch_up();
    cluster_.lose({3});
    EXPECT_EQ(page().failure.value().error.code, Code::unavailable);
}

TEST_F(ChangeFeedTest, AValueWithATtlIsDeliveredEvenIfTheServingNodesClockIsFast) {
    port::Request request = TestNode::put_request("before", "1");
    request.item.ttl = seconds(3'600);
    request.item.has_ttl = true;
    ASSERT_TRUE(cluster_.call(2, request).ok());
    cluster_.at(1).now.wall = cluster_.at(1).now.wall + seconds(7'200);
    catch_up(1);
    request.item.key = "during";
    ASSERT_TRUE(cluster_.call(2, request).ok());
    catch_up(1);
    EXPECT_EQ(copy_, (Copy{{"before", "1"}, {"during", "1"}}));
}

TEST_F(ChangeFeedTest, APositionFromAFutureEpochIsRejectedPermanentlyOnlyAfterAllNodesWereAsked) {
    catch_up();
    feed::Position position = *feed::decode_position(position_);
    ++position.epoch.value;
    position_ = feed::encode_position(position);
    const auto error_after_retries = [this] {
        for (int i = 0; i < 10; ++i) page(), cluster_.run(seconds(1));
        return page().failure.value().error;
    };
    cluster_.lose({3});
    const Error doubt = error_after_retries();
    EXPECT_EQ(doubt.code, Code::unavailable);
    EXPECT_NE(doubt.detail.find("1 of the nodes cannot be asked"), std::string::npos) << doubt.detail;
    cluster_.bring_back(3);
    EXPECT_EQ(error_after_retries().code, Code::conflict);
    position.is_behind = !position.is_behind;
    position_ = feed::encode_position(position);
    EXPECT_EQ(page().failure.value().error.code, Code::unavailable) << "the evidence is older than this position";
}

TEST_F(ChangeFeedTest, ANodeWithOutdatedMetadataDoesNotRejectANewerPositionPermanently) {
    cluster_.hold_back("push_state");
    cluster_.hold_back("decided");
    ASSERT_TRUE(cluster_.alter({{"slow-ms", "20"}}).ok());
    catch_up(1);
    ASSERT_LT(cluster_.at(3).ledger->state().agreed.epoch(), cluster_.at(1).ledger->state().agreed.epoch());
    for (int i = 0; i < 10; ++i) {
        const Answer answer = page(3);
        EXPECT_TRUE(answer.ok() || answer.failure.value().error.code == Code::unavailable) << answer.value();
        cluster_.run(seconds(1));
    }
}

class ChangeFeedOnFiveNodes : public ChangeFeedTest {
protected:
    ChangeFeedOnFiveNodes() : ChangeFeedTest({.nodes = 5, .by_claims = true}) {}
};

TEST_F(ChangeFeedOnFiveNodes, DeliversKeysThatStillHaveAQuorumAndDeliversTheRestWhenANodeReturns) {
    constexpr std::size_t keys = 60;
    catch_up();
    for (std::size_t i = 0; i < keys; ++i) cluster_.write(kit::text(i), "1");
    cluster_.lose({4, 5});
    Copy readable;
    for (std::size_t i = 0; i < keys; ++i) {
        const Bytes key = kit::text(i);
        port::Request get = TestNode::order_of(port::Call::get, key);
        get.strict = true;
        if (cluster_.call(1, get).ok()) readable[key] = "1";
    }
    ASSERT_GT(readable.size(), 0u);
    ASSERT_LT(readable.size(), keys);
    apply(page());
    EXPECT_EQ(copy_, readable);

    const Answer idle = cluster_.finish(1, cluster_.begin(1, position_, seconds(3))).value();
    apply(idle);
    EXPECT_EQ(delivered_, readable.size()) << "no key is repeated while the others stay unreadable";
    EXPECT_FALSE(idle.followed.is_caught_up);
    EXPECT_GE(idle.followed.lag, seconds(1));
    cluster_.bring_back(4);
    catch_up();
    EXPECT_EQ(copy_.size(), keys);
    EXPECT_EQ(snapshots_, 1u);
}

class ChangeFeedInTwoDataCentres : public ChangeFeedTest {
protected:
    ChangeFeedInTwoDataCentres() : ChangeFeedTest({.datacentres = 2}) {}
};

TEST_F(ChangeFeedInTwoDataCentres, FailsIfTheUnreachableNodesOfADataCentreCouldFormALocalWriteQuorum) {
    ASSERT_TRUE(cluster_.alter({{"read", "quorum"}, {"write", "local_quorum"}}).ok());
    catch_up();
    cluster_.lose({6});
    catch_up();
    cluster_.lose({5});
    EXPECT_EQ(page().failure.value().error.code, Code::unavailable);
}

class ChangeFeedWithSmallLogs : public ChangeFeedTest {
protected:
    static constexpr std::int64_t feed_bytes = 32 * 1024;
    static ClusterOptions options() {
        ClusterOptions out;
        out.limits.feed_bytes = feed_bytes;
        return out;
    }
    ChangeFeedWithSmallLogs() : ChangeFeedTest(options()) { catch_up(); }
    void write_keys(int count) {
        for (int i = 0; i < count; ++i) cluster_.write(kit::text(i, std::string(200, 'k')), "1");
        cluster_.run(seconds(2));
    }
};

TEST_F(ChangeFeedWithSmallLogs, RecordsAreReadFromTheLogFilesAfterACleanRestart) {
    write_keys(100);
    for (const std::uint32_t node : {1u, 2u, 3u}) restart_cleanly(node);
    catch_up();
    EXPECT_EQ(copy_.size(), 100u);
    EXPECT_EQ(snapshots_, 1u);
}

TEST_F(ChangeFeedWithSmallLogs, AFollowerGetsASnapshotAfterTheLogsExceededTheirSizeLimit) {
    write_keys(300);
    EXPECT_LE(cluster_.at(1).host->meter().value("change_log_bytes"), feed_bytes);
    catch_up();
    EXPECT_EQ(copy_.size(), 300u);
    EXPECT_EQ(snapshots_, 2u);
}

TEST_F(ChangeFeedWithSmallLogs, NoWriteFailsBecauseALogCannotBeWritten) {
    for (const std::uint32_t node : {1u, 2u, 3u})
        cluster_.at(node).disk.judge([](const sim::Call& call) {
            return call.path.starts_with("feed") ? std::optional(Code::no_space) : std::nullopt;
        });
    write_keys(100);
    catch_up();
    EXPECT_EQ(copy_.size(), 100u);
    EXPECT_EQ(snapshots_, 2u);
}

}  // namespace
}  // namespace ashlar::test
