// Tests atomic increments: their arithmetic, expiry and retries, and the history of request IDs from which retries on a
// busy key are answered.
#include "features/serial/counter.h"

#include <gtest/gtest.h>

#include <deque>

#include "features/serial/key_changes.h"
#include "kit/copy_id.h"
#include "test_cluster.h"

namespace ashlar::serial {
namespace {

using Added = wire::IncrementResult;
using Ending = wire::IncrementResult::Outcome;

Added applied(std::int64_t value) {
    return {Ending::applied, value};
}

TEST(CounterArithmetic, OnlyCanonicalDecimalTextIsANumber) {
    for (const View text : {"", "-", "+1", " 1", "1 ", "1\n", "01", "00", "-0", "-01", "1.0", "1e3", "0x1", "\"1\"",
                            "9223372036854775808", "-9223372036854775809"})
        EXPECT_EQ(add_to_counter(text, {1}), (Added{Ending::not_a_number, 0})) << text;
    EXPECT_EQ(add_to_counter("0", {0}), applied(0));
    EXPECT_EQ(add_to_counter("-42", {2}), applied(-40));
    EXPECT_EQ(add_to_counter("-9223372036854775808", {INT64_MAX}), applied(-1));
    EXPECT_EQ(add_to_counter(std::nullopt, {INT64_MIN}), applied(INT64_MIN));
}

TEST(CounterArithmetic, BoundsAreInclusiveAndOverflowIsRejected) {
    EXPECT_EQ(add_to_counter("9", {1, 0, 10}), applied(10));
    EXPECT_EQ(add_to_counter("10", {1, 0, 10}), (Added{Ending::out_of_bounds, 10}));
    EXPECT_EQ(add_to_counter("1", {-1, 0, 10}), applied(0));
    EXPECT_EQ(add_to_counter(std::nullopt, {-1, 0, 10}), (Added{Ending::out_of_bounds, 0}));
    EXPECT_EQ(add_to_counter("9223372036854775807", {1}), (Added{Ending::overflow, INT64_MAX}));
    EXPECT_EQ(add_to_counter("-1", {INT64_MIN}), (Added{Ending::overflow, -1}));
    EXPECT_EQ(add_to_counter(std::nullopt, {1, 0, 10, true}), (Added{Ending::missing, 0}));
}

/// Simulates one counter in a serial table, with a leader and a second replica that can take over.
class SerialCounterKey : public testing::Test {
protected:
    SerialRequest add(std::int64_t amount = 1, std::int64_t max = INT64_MAX, Duration ttl = {}) {
        SerialRequest out;
        out.kind = SerialRequest::Kind::increment;
        out.increment = {amount, INT64_MIN, max};
        out.ttl = ttl;
        for (std::size_t i = 0; i < 6; ++i)
            out.request.bytes[i] = static_cast<std::uint8_t>(now_.us / 1000 >> (40 - 8 * i));
        kit::mark_as_timed(out.request);
        ++ids_;
        std::memcpy(out.request.bytes.data() + 8, &ids_, sizeof ids_);
        return out;
    }
    /// Returns an increment from a client whose clock is fast, and which marks every attempt as a retry.
    SerialRequest add_ahead(Duration lead) {
        const WallTime right = std::exchange(now_, now_ + lead);
        const SerialRequest out = retry(add());
        now_ = right;
        return out;
    }
    SerialRequest restore(View value) {
        SerialRequest out = add();
        out.kind = SerialRequest::Kind::put;
        out.value = value;
        out.written = now_;
        return out;
    }
    /// Returns the write of a mirror or an import, whose clock is `lead` ahead.
    SerialRequest copy(SerialRequest::Kind kind, View value = {}, Duration lead = {}) {
        SerialRequest out = add();
        out.kind = kind;
        out.value = value;
        out.repeated = kind == SerialRequest::Kind::settle;
        const Bytes ordinary = std::to_string(1'000'000'000'000'000 + ids_);
        std::ranges::copy(kit::copy_id(now_ + lead, ordinary), out.request.bytes.begin());
        return out;
    }
    static SerialRequest retry(SerialRequest request) {
        request.repeated = true;
        return request;
    }
    static SerialRequest settle(SerialRequest request) {
        request.kind = SerialRequest::Kind::settle;
        return retry(request);
    }
    kit::SerialEntry stored() const { return kit::open_serial(entry_).value_or(kit::SerialEntry{}); }

    std::vector<SerialResponse> round(const std::vector<SerialRequest>& requests) {
        Bytes scratch;
        std::deque<Bytes> digits;
        KeyChanges changes(stored(), {now_}, scratch, leader_.follow(key_, stored(), steady_));
        std::vector<SerialResponse> out;
        for (const SerialRequest& request : requests) {
            out.push_back(request.kind == SerialRequest::Kind::increment
                              ? changes.increment(request, digits.emplace_back())
                              : changes.apply(request));
            last_error_ = std::exchange(out.back().fault.detail, {});
        }
        if (changes.changed()) entry_ = changes.finish({Epoch{1}, 1, NodeId{1}});
        if (replica_listens_) replica_.follow(key_, stored(), steady_);
        now_ = now_ + milliseconds(1);
        return out;
    }
    Added result_of(const SerialRequest& request) { return round({request}).front().result; }
    bool is_unknown(const SerialRequest& request) {
        const SerialResponse answer = round({request}).front();
        return answer.outcome == SerialResponse::Outcome::failed && answer.may_have_landed;
    }
    void others_add(std::size_t rounds, std::size_t each, bool as_retries = false) {
        for (std::size_t i = 0; i < rounds; ++i) {
            std::vector<SerialRequest> requests;
            while (requests.size() < each) requests.push_back(as_retries ? retry(add()) : add());
            for (const SerialResponse& answer : round(requests)) ASSERT_EQ(answer.result.outcome, Ending::applied);
        }
    }
    void replica_takes_over() { leader_ = replica_; }

    WallTime now_{1'700'000'000'000'000};
    Instant steady_{1};
    Bytes entry_;
    std::string last_error_;
    const EntryKey key_{1, TableId{1}, "hits"};
    RecordHistory leader_, replica_;
    bool replica_listens_ = true;
    std::uint64_t ids_ = 0;
};

TEST_F(SerialCounterKey, BatchedIncrementsEachGetTheirOwnResultAndRespectTheirBounds) {
    const auto answers = round({add(1, 2), add(1, 2), add(1, 2), add(-2)});
    EXPECT_EQ(answers[0].result, applied(1));
    EXPECT_EQ(answers[1].result, applied(2));
    EXPECT_EQ(answers[2].result, (Added{Ending::out_of_bounds, 2}));
    EXPECT_EQ(answers[3].result, applied(0));
    EXPECT_EQ(stored().value, "0");
    const Bytes before = entry_;
    EXPECT_EQ(result_of(add(3, 2)).outcome, Ending::out_of_bounds);
    EXPECT_EQ(entry_, before) << "a refused first attempt must not be written";
}

TEST_F(SerialCounterKey, TheTtlIsSetOnlyWhenTheKeyIsCreated) {
    const WallTime ends = now_ + seconds(10);
    result_of(add(1, 5, seconds(10)));
    now_ = ends + microseconds(-1);
    EXPECT_EQ(result_of(add(1, 5, seconds(3))), applied(2));
    EXPECT_EQ(stored().expires, ends);
    EXPECT_EQ(result_of(add()), applied(1));
    EXPECT_EQ(result_of(add(1, 5, seconds(10))), applied(2));
    EXPECT_EQ(stored().expires, WallTime{0});
}

TEST_F(SerialCounterKey, ACounterCreatedUnderAFastClockExpiresOneTtlAfterTheClockIsCorrected) {
    const WallTime right = now_;
    now_ = now_ + seconds(2 * 86'400);
    for (int i = 0; i < 2; ++i) result_of(add(1, 2, seconds(60)));
    now_ = right;
    EXPECT_EQ(result_of(add(1, 2, seconds(60))).outcome, Ending::out_of_bounds);
    now_ = right + seconds(59);
    EXPECT_EQ(result_of(add(1, 2, seconds(60))).outcome, Ending::out_of_bounds);
    now_ = right + seconds(60);
    EXPECT_EQ(result_of(add(1, 2, seconds(60))), applied(1));
}

TEST_F(SerialCounterKey, ARetryReturnsTheFirstResult) {
    const auto mine = add(-7), refused = retry(add(20, 5)), settled = add();
    EXPECT_EQ(result_of(mine), applied(-7));
    EXPECT_EQ(result_of(refused), (Added{Ending::out_of_bounds, -7}));
    EXPECT_EQ(round({settle(settled)}).front().outcome, SerialResponse::Outcome::refused);
    result_of(add(-100));
    for (const auto& again : {mine, retry(mine), settle(mine)}) EXPECT_EQ(result_of(again), applied(-7));
    EXPECT_EQ(result_of(refused), (Added{Ending::out_of_bounds, -7}));
    EXPECT_EQ(round({settled}).front().outcome, SerialResponse::Outcome::refused);
    auto another = mine;
    another.increment.amount = 7;
    EXPECT_EQ(round({another}).front().fault.code, static_cast<std::uint8_t>(Code::invalid_request));
    EXPECT_EQ(stored().value, "-107");
}

TEST_F(SerialCounterKey, ANewLeaderOfABusyKeyKnowsWhichRetriesWereApplied) {
    others_add(3, 50);
    const auto arrived = add(), lost = add();
    EXPECT_EQ(result_of(arrived), applied(151));
    others_add(20, 200);
    replica_takes_over();
    others_add(2, 100, true);
    others_add(100, 1);
    EXPECT_EQ(result_of(retry(arrived)), applied(151));
    EXPECT_EQ(result_of(retry(lost)), applied(4452));
    others_add(20, 200);
    EXPECT_EQ(result_of(lost), applied(4452)) << "the first attempt arrives after all";
    EXPECT_EQ(stored().value, "8452");
    others_add(2, 1);
    EXPECT_LE(stored().record_count(), RequestLog::records_max + 6) << "the entry shrinks again with the load";
}

TEST_F(SerialCounterKey, ANewLeaderThatMissedAnIncrementReportsTheOutcomeOfItsRetryAsUnknown) {
    others_add(3, 50);
    replica_listens_ = false;
    const auto mine = add();
    result_of(mine);
    others_add(3, 50);
    replica_listens_ = true;
    others_add(3, 50);
    replica_takes_over();
    EXPECT_TRUE(is_unknown(retry(mine)));
    EXPECT_EQ(stored().value, "451");
}

TEST_F(SerialCounterKey, AnIncrementThatWasNeverCommittedIsAppliedWhenItIsRetried) {
    others_add(3, 50);
    const Bytes committed = entry_;
    const auto mine = add();
    EXPECT_EQ(result_of(mine), applied(151));
    entry_ = committed;
    others_add(3, 50);
    replica_takes_over();
    EXPECT_EQ(result_of(retry(mine)), applied(301));
}

TEST_F(SerialCounterKey, TheHistoryOfRequestIdsIsBoundedAndDroppedWhenTheKeyIsIdle) {
    others_add(3, 50);
    const auto first = add();
    result_of(first);
    others_add(RecordHistory::records_shared / 200 + 2, 200);
    EXPECT_LE(leader_.follow(key_, stored(), steady_)->records.size(),
              RecordHistory::records_shared * kit::SerialRecord::bytes);
    EXPECT_TRUE(is_unknown(retry(first)));
    const auto second = add();
    result_of(second);
    others_add(3, 50);
    EXPECT_FALSE(is_unknown(retry(second)));
    steady_ = steady_ + RecordHistory::idle_limit + seconds(1);
    EXPECT_TRUE(is_unknown(retry(second)));
}

TEST_F(SerialCounterKey, ABusyKeyTellsNewIdsFromOldOnesEvenIfEveryAttemptIsMarkedAsARetry) {
    const auto first = retry(add()), queued = retry(add()), queued_longer = retry(add());
    EXPECT_EQ(result_of(first), applied(1));
    others_add(1, 49, true);
    others_add(5, 300, true);
    others_add(200, 1, true);
    EXPECT_EQ(result_of(queued), applied(1751));
    replica_takes_over();
    others_add(10, 20, true);
    EXPECT_EQ(result_of(queued_longer), applied(1952));
    EXPECT_EQ(result_of(first), applied(1));
    EXPECT_EQ(result_of(queued), applied(1751));
    EXPECT_EQ(stored().value, "1952");
    EXPECT_LE(stored().record_count(), RequestLog::records_max + 6);
}

TEST_F(SerialCounterKey, ARetryThatTwoLeadersAppliedDoesNotJoinTheirHistories) {
    for (const std::size_t others : {0u, 40u}) {
        entry_.clear();
        others_add(3, 50, true);
        const Bytes committed = entry_;
        const auto mine = retry(add()), shared = retry(add());
        std::vector<SerialRequest> failed_round{mine, shared};
        while (failed_round.size() < others + 2) failed_round.push_back(retry(add()));
        EXPECT_EQ(round(failed_round).front().result, applied(151));
        entry_ = committed;
        EXPECT_EQ(result_of(shared), applied(151));
        others_add(3, 50, true);
        replica_takes_over();
        const Added result = result_of(mine);
        EXPECT_TRUE(result == applied(302) || result.outcome == Ending::none) << result.value;
    }
}

TEST_F(SerialCounterKey, AReplicaThatMissedRoundsOfRetriesDoesNotApplyThemAgain) {
    others_add(3, 50, true);
    replica_listens_ = false;
    const auto mine = retry(add());
    result_of(mine);
    others_add(3, 50, true);
    replica_listens_ = true;
    others_add(3, 50, true);
    replica_takes_over();
    EXPECT_TRUE(is_unknown(mine));
    EXPECT_EQ(stored().value, "451");
}

TEST_F(SerialCounterKey, AMarkerDoesNotDisplaceOneOfTheLastEightRequests) {
    others_add(1, RequestLog::records_max - RequestLog::records_least + 1, true);
    const auto mine = retry(add());
    const Added first = result_of(mine);
    others_add(RequestLog::records_least - 2, 1, true);
    now_ = now_ + seconds(60);
    others_add(1, 1, true);
    leader_ = {};
    EXPECT_EQ(result_of(mine), first);
}

TEST_F(SerialCounterKey, AClientWhoseClockIsFastDoesNotAffectOthersEvenIfTheLeaderRestarts) {
    for (int i = 0; i < 700; ++i) {
        now_ = now_ + milliseconds(10);
        if (i % 200 == 199) leader_ = {};
        std::vector<SerialRequest> ahead;
        while (ahead.size() < 20) ahead.push_back(add_ahead(seconds(5)));
        round(ahead);
        // The summary of forgotten IDs has a few false positives, so one of several new IDs must get through.
        bool is_applied = false;
        for (int tries = 0; tries < 4 && !is_applied; ++tries) is_applied = result_of(add()).outcome == Ending::applied;
        ASSERT_TRUE(is_applied) << i;
    }
}

TEST_F(SerialCounterKey, AClientWhoseClockIsTooFastLearnsByHowMuchAndCanResendItsRequestLater) {
    SerialRequest request;
    for (int i = 0; i < 1'000 && last_error_.empty(); ++i) result_of(request = add_ahead(seconds(11)));
    EXPECT_NE(last_error_.find("is 11000 ms ahead of the leader's clock"), std::string::npos) << last_error_;
    now_ = now_ + seconds(11);
    EXPECT_EQ(result_of(request).outcome, Ending::applied);
}

TEST_F(SerialCounterKey, ARestoreUnderAFastClockDoesNotRejectNewIdsOnceTheClockIsCorrected) {
    const auto in_backup = retry(add());
    const SerialRequest restored = restore("7");
    const WallTime right = now_ + seconds(600);
    now_ = right + seconds(3'600);
    result_of(restored);
    now_ = right;
    EXPECT_EQ(result_of(retry(add())), applied(8));
    EXPECT_TRUE(is_unknown(in_backup));
}

TEST_F(SerialCounterKey, ARestoredCounterDoesNotCountARetryFromBeforeTheRestore) {
    for (const std::size_t writes_before_restore : {0u, 200u}) {
        const auto in_backup = retry(add());
        entry_.clear();
        now_ = now_ + seconds(1);
        others_add(writes_before_restore, 1, true);
        const auto queued = add();
        EXPECT_TRUE(round({add(), restore("7"), in_backup}).back().may_have_landed);
        EXPECT_TRUE(is_unknown(in_backup));
        EXPECT_EQ(result_of(retry(add())), applied(8));
        EXPECT_EQ(result_of(queued), applied(9));
        others_add(3, 50, true);
        replica_takes_over();
        EXPECT_TRUE(is_unknown(in_backup));
        EXPECT_TRUE(is_unknown(settle(in_backup)));
        EXPECT_EQ(stored().value, "159");
    }
}

TEST_F(SerialCounterKey, ARetryFromBeforeACopyHasAnUnknownOutcome) {
    using Kind = SerialRequest::Kind;
    for (const auto& [kind, next] : {std::pair{Kind::put, 8}, {Kind::remove, 1}, {Kind::settle, 201}}) {
        const auto at_source = retry(add());
        entry_.clear();
        now_ = now_ + seconds(20);
        others_add(200, 1, true);
        round({copy(kind, "7")});
        EXPECT_TRUE(is_unknown(at_source));
        EXPECT_TRUE(is_unknown(settle(at_source)));
        EXPECT_EQ(result_of(retry(add())), applied(next));
        others_add(3, 50, true);
        replica_takes_over();
        EXPECT_TRUE(is_unknown(at_source));
    }
}

TEST_F(SerialCounterKey, ACopyIsAppliedOnceAndItsDateDoesNotBecomeTheFencingToken) {
    const auto copied = copy(SerialRequest::Kind::put, "7", seconds(30));
    const WallTime token = now_;
    EXPECT_EQ(round({copied}).front().time, token);
    EXPECT_EQ(result_of(add()), applied(8));
    EXPECT_EQ(round({retry(copied)}).front().time, token);
    const Dot version = stored().dot();
    round({copy(SerialRequest::Kind::settle)});
    EXPECT_EQ(stored().dot(), version);
    EXPECT_EQ(stored().value, "8");
}

TEST_F(SerialCounterKey, ACopyCoversRequestsUpToTheLaterClockUnlessThatIsFarAhead) {
    const auto on_time = retry(add()), ahead = add_ahead(seconds(29));
    round({copy(SerialRequest::Kind::put, "7", seconds(-30))});
    EXPECT_TRUE(is_unknown(on_time));
    round({copy(SerialRequest::Kind::put, "7", seconds(3'600))});
    EXPECT_EQ(result_of(retry(add())), applied(8));
    round({copy(SerialRequest::Kind::put, "7", seconds(30))});
    EXPECT_TRUE(is_unknown(ahead));
    now_ = now_ + seconds(30);
    EXPECT_EQ(result_of(retry(add())), applied(8));
}

TEST_F(SerialCounterKey, ACopyOnALeaderWithAFastClockRejectsNewIdsForAtMostAMinute) {
    const WallTime right = std::exchange(now_, now_ + seconds(3'600));
    round({copy(SerialRequest::Kind::put, "7", seconds(-3'600))});
    now_ = right + seconds(61);
    EXPECT_EQ(result_of(retry(add())), applied(8));
}

TEST_F(SerialCounterKey, ALateDuplicateOfACopyDoesNotReplaceALaterCopy) {
    const auto first = copy(SerialRequest::Kind::put, "1");
    round({first});
    round({copy(SerialRequest::Kind::put, "2"), copy(SerialRequest::Kind::settle)});
    round({copy(SerialRequest::Kind::put, "3")});
    round({first});
    EXPECT_EQ(stored().value, "3");
}

TEST_F(SerialCounterKey, TheRecordsOfEarlierCopiesAreBoundedAndDoNotContinueTheHistory) {
    for (int i = 0; i < 300; ++i) round({copy(SerialRequest::Kind::put, "1", seconds(1))});
    EXPECT_LE(stored().record_count(), 2 * RequestLog::records_max);
    const auto at_source = retry(add());
    now_ = now_ + seconds(2);
    round({copy(SerialRequest::Kind::put, "1")});
    const auto at_target = retry(add());
    EXPECT_EQ(result_of(at_target), applied(2));
    round({copy(SerialRequest::Kind::put, "7")});
    for (const auto& request : {at_source, at_target}) EXPECT_TRUE(is_unknown(request));
    others_add(20, 50);
}

port::Request incrementing() {
    port::Request out = test::TestNode::order_of(port::Call::increment, "hits");
    out.increment.amount = 1;
    return out;
}

TEST(SerialCounter, ConcurrentIncrementsThroughAllNodesAreBatchedIntoFewPaxosRounds) {
    test::TestCluster cluster(test::ClusterOptions{5, 3, "serial"});
    EXPECT_EQ(cluster.get(1, "hits").value(), "(none)");
    std::vector<port::Ticket> tickets;
    for (std::uint32_t i = 0; i < 150; ++i) {
        port::Request request = incrementing();
        request.request.bytes.fill(static_cast<std::uint8_t>(i + 1));
        tickets.push_back(cluster.at(1 + i % 5).send(request));
    }
    cluster.run(milliseconds(100));
    std::set<std::int64_t> values;
    for (std::uint32_t i = 0; i < 150; ++i)
        values.insert(cluster.at(1 + i % 5).take(tickets[i]).value().increment.value);
    EXPECT_EQ(values.size(), 150u);
    EXPECT_EQ(*values.begin(), 1);
    EXPECT_EQ(cluster.get(4, "hits").value(), "150");
    EXPECT_LE(cluster.said("serial_write"), 6u) << "three rounds to two other replicas";
}

TEST(SerialCounter, ARetryWithTheIdOfADifferentWriteIsDefinitelyRefused) {
    test::TestCluster cluster(test::ClusterOptions{3, 3, "serial"});
    port::Request request = incrementing();
    request.request.bytes.fill(1);
    ASSERT_TRUE(cluster.call(1, request).ok());
    request.increment.amount = 2;
    request.repeated = true;
    for (const std::uint32_t node : {1u, 2u}) {
        const port::Failure failure = cluster.call(node, request).failure.value();
        EXPECT_EQ(failure.error.code, Code::invalid_request);
        EXPECT_FALSE(failure.may_have_landed) << failure.error.detail;
    }
}

TEST(SerialCounter, AnIncrementIsRejectedInANonSerialTableOrIfItsMinimumExceedsItsMaximum) {
    test::TestCluster usual(3);
    EXPECT_EQ(usual.call(1, incrementing()).failure.value().error.code, Code::unsupported);
    EXPECT_EQ(usual.get(1, "hits").value(), "(none)");
    test::TestCluster serial(test::ClusterOptions{3, 3, "serial"});
    port::Request request = incrementing();
    request.increment = {1, 2, 1};
    EXPECT_EQ(serial.call(1, request).failure.value().error.code, Code::invalid_request);
}

}  // namespace
}  // namespace ashlar::serial
