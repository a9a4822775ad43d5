// Compares the request log of a serial table's key with a model that remembers every request.
#include "features/serial/request_log.h"

#include <gtest/gtest.h>

#include <map>
#include <random>

namespace ashlar::serial {
namespace {

using Verdict = RequestLog::Verdict;

class RequestLogModel {
public:
    explicit RequestLogModel(std::uint64_t seed) : random_(seed) {}

    /// Serves a few requests in one round: new ones, retries of any age, and now and then a copy.
    void run_round() {
        now_ = now_ + microseconds(static_cast<std::int64_t>(random_() % (random_() % 50 == 0 ? 20'000'000 : 5'000)));
        if (random_() % 100 == 0) history_ = {};  // A leader that has just started has no history.
        const Bytes before = stored_;
        kit::SerialEntry entry = before.empty() ? kit::SerialEntry{} : *kit::open_serial(before);
        const LeaderTimes times{now_};
        RequestLog log(entry, times, scratch_,
                       history_.follow(EntryKey{1, TableId{1}, "key"}, entry, Instant{now_.us}));
        for (std::uint64_t left = 1 + random_() % 4; left > 0; --left) serve(log, next_request());
        entry.ballot = {Epoch{1}, 1, NodeId{1}};
        entry.writer = ++entry.step;
        entry.time = now_;
        log.trim();
        stored_ = log.encode_entry();
    }

    std::map<Verdict, int> verdicts;

private:
    SerialRequest next_request() {
        SerialRequest out;
        out.kind = SerialRequest::Kind::put;
        if (!served_.empty() && random_() % 3 == 0) {
            out.request =
                served_[served_.size() - 1 - random_() % std::min<std::size_t>(served_.size(), 1 << random_() % 12)];
            out.repeated = true;
            return out;
        }
        // Most clients' clocks are right, and some are up to ten seconds off.
        const std::int64_t ms =
            now_.us / 1000 + (random_() % 20 == 0 ? static_cast<std::int64_t>(random_() % 20'000) - 10'000 : 0);
        for (std::size_t i = 0; i < 16; ++i)
            out.request.bytes[i] =
                static_cast<std::uint8_t>(i < 6 ? static_cast<std::uint64_t>(ms) >> (40 - 8 * i) : random_());
        kit::mark_as_timed(out.request);
        out.repeated = random_() % 4 == 0;
        if (random_() % 500 == 0) out.copied_until = now_;
        return out;
    }
    void serve(RequestLog& log, const SerialRequest& asked) {
        const RequestLog::Judgement judged = log.judge(asked);
        ++verdicts[judged.verdict];
        const auto known = outcomes_.find(asked.request);
        if (judged.verdict == Verdict::recorded) {
            ASSERT_NE(known, outcomes_.end());
            EXPECT_EQ(judged.record.outcome, known->second);
        }
        if (judged.verdict != Verdict::is_new) return;
        ASSERT_EQ(known, outcomes_.end()) << "a request that was served is taken for new";
        const auto outcome = asked.repeated && random_() % 2 == 0 ? kit::SerialRecord::Outcome::refused
                                                                  : kit::SerialRecord::Outcome::replaced;
        if (asked.is_copy()) log.forget_requests_in_copy(asked);
        log.add(asked, outcome);
        outcomes_[asked.request] = outcome;
        served_.push_back(asked.request);
    }

    std::mt19937_64 random_;
    WallTime now_{1'700'000'000'000'000};
    Bytes stored_, scratch_;
    RecordHistory history_;
    std::vector<RequestId> served_;
    std::map<RequestId, kit::SerialRecord::Outcome> outcomes_;
};

TEST(SerialRequestLog, AgreesWithAModelThatRemembersEveryRequest) {
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        SCOPED_TRACE(seed);
        RequestLogModel model(seed);
        for (int round = 0; round < 1500 && !HasFailure(); ++round) model.run_round();
        EXPECT_GT(model.verdicts[Verdict::is_new], 2000);
        EXPECT_GT(model.verdicts[Verdict::recorded], 300);
        EXPECT_GT(model.verdicts[Verdict::forgotten], 0);
        EXPECT_EQ(model.verdicts[Verdict::reused], 0);
    }
}

TEST(SerialRequestLog, ACopysHorizonComesFromItsFieldOrFromTheMarkOfAnOlderRelease) {
    const WallTime horizon{1'700'000'000'000'000};
    SerialRequest with_field, with_mark;
    with_field.copied_until = horizon;
    std::ranges::copy(kit::copy_id(horizon, Bytes(16, 'x')), with_mark.request.bytes.begin());
    EXPECT_EQ(with_field.copy_horizon(), horizon);
    EXPECT_EQ(with_mark.copy_horizon(), horizon);
    EXPECT_FALSE(SerialRequest{}.is_copy());
}

}  // namespace
}  // namespace ashlar::serial
