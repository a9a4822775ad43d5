// Tests how requests change a key of a serial table: conditions, fencing tokens, expiry, and remembered request IDs.
#include "features/serial/key_changes.h"

#include <gtest/gtest.h>

namespace ashlar::serial {
namespace {

using Kind = SerialRequest::Kind;
using Expects = SerialRequest::Expects;
using Outcome = SerialResponse::Outcome;

/// Simulates one key of a serial table. Each request is applied in a Paxos round of its own, under a new ballot.
class SerialKeyChanges : public testing::Test {
protected:
    RequestId id_made(WallTime when) {
        RequestId out;
        for (std::size_t i = 0; i < 6; ++i) out.bytes[i] = static_cast<std::uint8_t>(when.us / 1000 >> (40 - 8 * i));
        ++ids_;
        out.bytes[14] = static_cast<std::uint8_t>(ids_ >> 8);
        out.bytes[15] = static_cast<std::uint8_t>(ids_);
        return out;
    }
    SerialRequest put(View value, Expects expects = Expects::anything) {
        SerialRequest out;
        out.kind = Kind::put;
        out.value = value;
        out.expects = expects;
        out.request = id_made(now_);
        return out;
    }
    SerialRequest remove() {
        SerialRequest out = put({});
        out.kind = Kind::remove;
        return out;
    }
    static SerialRequest repeated(SerialRequest request) {
        request.repeated = true;
        return request;
    }
    static SerialRequest settling(SerialRequest request) {
        request.kind = Kind::settle;
        return repeated(request);
    }
    SerialResponse apply(const SerialRequest& request) {
        before_ = entry_;
        KeyChanges changes(before_.empty() ? kit::SerialEntry{} : *kit::open_serial(before_), {now_, purged_},
                           scratch_);
        const SerialResponse out = changes.apply(request);
        if (changes.changed()) entry_ = changes.finish({Epoch{1}, ++rounds_, NodeId{1}});
        return out;
    }
    std::string value() {
        const SerialResponse read = apply({});
        return read.found ? std::string(read.value) : "(none)";
    }
    void others_write(std::size_t times, Duration each) {
        for (std::size_t i = 0; i < times; ++i) {
            now_ = now_ + each;
            ASSERT_EQ(apply(put("other")).outcome, Outcome::done);
        }
    }
    /// Returns a put whose request ID comes from a client whose clock shows `when`.
    SerialRequest put_at(WallTime when, View value = "other") {
        SerialRequest out = put(value);
        out.request = id_made(when);
        kit::mark_as_timed(out.request);
        return out;
    }
    bool is_unknown(const SerialRequest& request) {
        const SerialResponse answer = apply(request);
        return answer.outcome == Outcome::failed && answer.may_have_landed;
    }

    WallTime now_{1'700'000'000'000'000}, purged_{0};
    Bytes entry_;
    std::uint64_t rounds_ = 0;

private:
    Bytes before_, scratch_;
    unsigned ids_ = 0;
};

TEST_F(SerialKeyChanges, OfTwoWritesWithTheSameConditionOnlyOneIsApplied) {
    const auto first = apply(put("ann", Expects::nothing));
    EXPECT_EQ(first.outcome, Outcome::done);
    EXPECT_EQ(apply(put("bob", Expects::nothing)).outcome, Outcome::refused);
    for (const Outcome outcome : {Outcome::done, Outcome::refused}) {
        auto change = put(outcome == Outcome::done ? "cat" : "dan", Expects::version);
        change.writer = first.writer;
        change.time = first.time;
        EXPECT_EQ(apply(change).outcome, outcome);
    }
    EXPECT_EQ(value(), "cat");
    EXPECT_EQ(rounds_, 2u) << "what changes nothing is not written";
}

TEST_F(SerialKeyChanges, FencingTokensIncreaseEvenIfTheClockGoesBackOrTheKeyIsPurged) {
    const WallTime first = apply(put("a")).time;
    now_.us -= 50'000'000;
    apply(remove());
    const WallTime second = apply(put("b")).time;
    EXPECT_GT(second, first);
    // Simulates that the key's entry has been purged completely.
    entry_.clear();
    purged_ = second + seconds(1);
    auto third = put("c");
    third.request = id_made(purged_ + seconds(1));
    EXPECT_GT(apply(third).time, purged_);
}

TEST_F(SerialKeyChanges, AValueThatHasExpiredDoesNotComeBackUnderASlowerClock) {
    auto lease = put("held");
    lease.ttl = seconds(10);
    apply(lease);
    now_ = now_ + microseconds(9'999'999);
    EXPECT_EQ(value(), "held");
    now_ = now_ + microseconds(1);
    EXPECT_EQ(value(), "(none)");
    now_.us -= 5'000'000;
    EXPECT_EQ(value(), "(none)");
}

TEST_F(SerialKeyChanges, ARetryGetsTheResponseOfTheFirstAttemptEvenAfterOtherWrites) {
    const auto mine = put("mine", Expects::nothing);
    const auto first = apply(mine);
    others_write(RequestLog::records_max - 1, milliseconds(1));
    for (const auto& again : {mine, repeated(mine), settling(mine)}) {
        const auto answer = apply(again);
        EXPECT_EQ(answer.outcome, Outcome::done);
        EXPECT_EQ(answer.time, first.time);
        EXPECT_EQ(answer.writer, first.writer);
    }
    EXPECT_EQ(value(), "other");
    auto another = mine;
    another.value = "not mine";
    EXPECT_EQ(apply(another).fault.code, static_cast<std::uint8_t>(Code::invalid_request));
}

TEST_F(SerialKeyChanges, ARetryWhoseRequestIdWasForgottenIsNotAppliedAgain) {
    for (const auto& [times, each] :
         {std::pair{RequestLog::records_max, milliseconds(1)}, {RequestLog::records_least, seconds(2)}}) {
        const auto mine = put("mine");
        apply(mine);
        others_write(times, each);
        const auto answer = apply(repeated(mine));
        EXPECT_EQ(answer.outcome, Outcome::failed);
        EXPECT_TRUE(answer.may_have_landed);
        EXPECT_EQ(value(), "other");
    }
    EXPECT_EQ(kit::open_serial(entry_)->record_count(), RequestLog::records_least + 1) << "and one span of older ids";
}

TEST_F(SerialKeyChanges, AFirstAttemptThatArrivesAfterItsRefusedRetryIsNeverApplied) {
    apply(put("taken"));
    const auto refused = put("late", Expects::nothing), settled = put("late"), purged = put("late");
    EXPECT_EQ(apply(repeated(refused)).outcome, Outcome::refused);
    EXPECT_EQ(apply(settling(settled)).outcome, Outcome::refused);
    apply(remove());
    for (const auto& late : {refused, settled}) EXPECT_EQ(apply(late).outcome, Outcome::refused);
    others_write(RequestLog::records_least, seconds(2));
    apply(remove());
    for (const auto& late : {refused, settled}) EXPECT_EQ(apply(late).outcome, Outcome::failed);
    entry_.clear();
    purged_ = now_;
    EXPECT_EQ(apply(purged).outcome, Outcome::failed);
    EXPECT_EQ(value(), "(none)");
}

TEST_F(SerialKeyChanges, TheRetryOfARemoveThatFoundNoValueDoesNotDeleteALaterOne) {
    const SerialRequest first = remove();
    EXPECT_FALSE(apply(first).found);
    apply(put("later"));
    EXPECT_FALSE(apply(repeated(first)).found);
    EXPECT_EQ(value(), "later");
}

TEST_F(SerialKeyChanges, ARetriedRemoveOfAnAbsentKeyDoesNotDeleteALaterValue) {
    const auto mine = remove();
    EXPECT_FALSE(apply(repeated(mine)).found);
    apply(put("later"));
    EXPECT_FALSE(apply(mine).found);
    EXPECT_EQ(value(), "later");
}

TEST_F(SerialKeyChanges, ARequestThatQueuedBehindManyOthersIsApplied) {
    const auto mine = put("mine");
    others_write(3 * RequestLog::records_max, milliseconds(1));
    EXPECT_EQ(apply(mine).outcome, Outcome::done);
}

TEST_F(SerialKeyChanges, ADelayedWriteIsRejectedEvenWeeksAfterItsClientWasToldThatItFailed) {
    auto late = put("late");
    kit::mark_as_timed(late.request);
    EXPECT_EQ(apply(settling(late)).outcome, Outcome::refused);
    now_ = now_ + seconds(20 * 86'400);
    others_write(RequestLog::records_max, seconds(1));
    purged_ = WallTime{now_.us - seconds(10 * 86'400).us};
    EXPECT_EQ(apply(late).outcome, Outcome::failed);
    EXPECT_EQ(value(), "other");
}

TEST_F(SerialKeyChanges, RequestIdsWithoutATimestampAreDeduplicatedAndDoNotBlockOtherRequests) {
    auto drawn = put("old library");
    drawn.request.bytes.fill(0xee);
    const WallTime first = apply(drawn).time;
    EXPECT_EQ(apply(drawn).time, first);
    others_write(RequestLog::records_max, milliseconds(1));
    EXPECT_TRUE(apply(repeated(drawn)).may_have_landed);
    now_ = now_ + seconds(1);
    EXPECT_EQ(apply(repeated(put("new"))).outcome, Outcome::done);
}

TEST_F(SerialKeyChanges, AValueFromABackupIsStoredOnlyIfTheKeyIsUnusedAndKeepsItsFencingToken) {
    auto restored = put("old", Expects::gap);
    restored.written = now_ + seconds(30);
    EXPECT_EQ(apply(restored).time, restored.written);
    restored.request = id_made(now_);
    EXPECT_EQ(apply(restored).outcome, Outcome::refused);
    apply(remove());
    EXPECT_EQ(apply(restored).outcome, Outcome::refused);
}

TEST_F(SerialKeyChanges, AWriteUnderALeaderWhoseClockIsDaysOffIsNeverAppliedTwice) {
    for (const Duration error : {seconds(3 * 86'400), seconds(-3 * 86'400)}) {
        for (const bool is_marked : {true, false}) {
            entry_.clear();
            const WallTime right = now_;
            const auto mine = is_marked ? put_at(right, "mine") : put("mine");
            now_ = right + error;
            ASSERT_EQ(apply(mine).outcome, Outcome::done);
            for (std::size_t i = 0; i < RequestLog::records_max; ++i) apply(put_at(right + milliseconds(1)));
            now_ = right + seconds(1);
            EXPECT_TRUE(is_unknown(settling(mine))) << error.us << " " << is_marked;
            EXPECT_TRUE(is_unknown(repeated(mine)));
            EXPECT_EQ(value(), "other");
        }
    }
}

TEST_F(SerialKeyChanges, AClientWithAFastClockGetsUnknownOutcomesWithoutAffectingOtherClients) {
    for (const Duration lead : {seconds(30), seconds(7'200), seconds(400 * 86'400)}) {
        entry_.clear();
        const auto first = put_at(now_ + lead, "fast");
        apply(first);
        for (int i = 0; i < 200; ++i) {
            now_ = now_ + milliseconds(1);
            const auto fast = put_at(now_ + lead);
            ASSERT_EQ(apply(i % 2 == 0 ? fast : repeated(fast)).outcome, Outcome::done);
        }
        EXPECT_EQ(apply(put_at(now_)).outcome, Outcome::done) << lead.us;
        EXPECT_EQ(apply(repeated(put_at(now_))).outcome, Outcome::done);
        EXPECT_EQ(apply(settling(put_at(now_))).outcome, Outcome::refused);
        EXPECT_TRUE(is_unknown(repeated(first)));
        now_ = now_ + lead;
        EXPECT_TRUE(is_unknown(repeated(first))) << "also when its time has come";
    }
}

TEST_F(SerialKeyChanges, AClientWithAFastClockRarelyCausesUnknownOutcomesForOtherClients) {
    int unknown = 0;
    for (int i = 0; i < 1'000; ++i) {
        now_ = now_ + milliseconds(100);
        ASSERT_EQ(apply(put_at(now_ + seconds(30))).outcome, Outcome::done);
        if (i >= 500 && i % 5 == 0) unknown += is_unknown(settling(put_at(now_ + milliseconds(-50))));
    }
    EXPECT_LE(unknown, 5) << "of 100";
    EXPECT_LT(entry_.size(), 4'096u);
}

TEST_F(SerialKeyChanges, OutcomesCanBeDeterminedAgainOnceFastClocksAreCorrected) {
    others_write(20, seconds(86'400));
    const WallTime right = now_;
    now_ = right + seconds(7'200);
    for (int i = 0; i < 100; ++i) {
        now_ = now_ + seconds(20);
        ASSERT_EQ(apply(repeated(put_at(now_))).outcome, Outcome::done);
    }
    now_ = right + seconds(2'000);
    EXPECT_EQ(apply(put_at(now_)).outcome, Outcome::done);
    EXPECT_EQ(apply(settling(put_at(now_))).outcome, Outcome::refused);
}

TEST_F(SerialKeyChanges, OutcomesCanBeDeterminedAgainAfterTheClocksWereWrongSeveralTimes) {
    const WallTime right = now_;
    for (const std::int64_t error_s : {0, -900'000, -30'000, 10'000, 500'000, 1'500'000}) {
        now_ = right + seconds(error_s);
        others_write(2 * RequestLog::records_max, milliseconds(1));
    }
    now_ = right + seconds(1'200);
    EXPECT_EQ(apply(settling(put_at(now_))).outcome, Outcome::refused);
}

TEST_F(SerialKeyChanges, AnOutcomeIsUnknownIfALeaderOfAnOlderReleaseTruncatedTheRequestIdHistory) {
    for (std::size_t i = 0; i <= RequestLog::records_max; ++i) apply(put_at(now_ + seconds(60)));
    const Bytes whole = entry_;
    kit::SerialEntry entry = *kit::open_serial(whole);
    entry.records.remove_prefix(kit::SerialRecord::bytes);
    entry_ = kit::write_serial(entry);
    EXPECT_TRUE(is_unknown(settling(put_at(now_))));
}

}  // namespace
}  // namespace ashlar::serial
