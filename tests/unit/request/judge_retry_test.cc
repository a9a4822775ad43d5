// Tests judge_retry() against a model that remembers every request. Three replicas hold real entries and real memories
// of requests, and restart at random. Attempts arrive in any order, and each write reaches only a quorum.
#include "request/coordinator/rules/judge_retry.h"

#include <gtest/gtest.h>

#include <array>
#include <map>
#include <set>

#include "base/seeded_random.h"
#include "dotted_version_vector.h"
#include "kit/request_id.h"
#include "last_write_wins.h"
#include "request/coordinator/plan/version_maker.h"
#include "tables/deduplicating_resolver.h"

namespace ashlar::request {
namespace {

class RetryModel {
public:
    RetryModel(const ConflictResolver& plugin, bool is_last_write_wins, std::uint64_t seed)
        : resolver_(plugin), rules_{.is_last_write_wins = is_last_write_wins}, random_(seed) {}

    void step() {
        now_.wall = now_.wall + milliseconds(static_cast<std::int64_t>(1 + random_.below(150)));
        now_.steady.us = now_.wall.us;
        const std::uint64_t what = random_.below(20);
        if (what == 0) return restart(any_replica());
        if (what == 1) return store(any_replica(), any_replica().entry);
        if (what < 9 || writes_.empty()) return attempt(writes_.emplace_back(new_write()));
        attempt(writes_[writes_.size() - 1 - random_.below(std::min<std::size_t>(writes_.size(), 8))]);
    }

    std::map<RetryVerdict, int> verdicts;
    int overtaken_first_attempts = 0;

private:
    struct Replica {
        Bytes entry;
        RequestMemory memory{1 << 20};
    };
    /// What the model remembers of a request, for ever.
    struct Write {
        KeyRequest request;
        bool has_sent_first = false;
        bool is_applied = false;
        bool has_seen_restart = false;
    };

    Replica& any_replica() { return replicas_[random_.below(3)]; }

    void restart(Replica& replica) {
        replica.memory = Replica{}.memory;
        replica.memory.begin(now_.steady, false);
        for (Write& write : writes_) write.has_seen_restart = true;
    }

    void store(Replica& replica, const Bytes& entry) {
        if (!entry.empty()) replica.entry = replica.entry.empty() ? entry : *resolver_.join(replica.entry, entry);
    }

    FoundEntry open(View entry, Reading& reading) const {
        if (entry.empty()) return {};
        EXPECT_TRUE(resolver_.read(entry, now_.wall, reading));
        return {entry, &reading};
    }

    /// Returns the values that a read of all replicas finds.
    std::set<Bytes> values() {
        Replica all;
        for (const Replica& replica : replicas_) store(all, replica.entry);
        Reading reading;
        open(all.entry, reading);
        std::set<Bytes> out;
        for (std::uint32_t i = 0; i < reading.values; ++i) out.emplace(reading.versions[i].value);
        return out;
    }

    /// Returns an overwrite, a remove, or a put with the context that one replica holds.
    Write new_write() {
        Write write;
        KeyRequest& request = write.request;
        request.key = "key";
        const std::int64_t ms = now_.wall.us / 1000;
        for (std::size_t i = 0; i < 6; ++i) request.request.bytes[i] = static_cast<std::uint8_t>(ms >> (40 - 8 * i));
        kit::mark_as_timed(request.request);
        const std::uint64_t kind = random_.below(4);
        request.call = kind == 0 ? port::Call::remove : port::Call::put;
        if (kind != 0) request.value = std::to_string(writes_.size());
        Reading reading;
        if (kind == 1 && open(any_replica().entry, reading).reading != nullptr) {
            request.seen = reading.context;
            request.context = ContextSource::client;
        } else {
            request.overwrite = true;
        }
        return write;
    }

    RetryVerdict judge(KeyRequest& request, const Replica& node, Evidence evidence, const FoundEntry& found) const {
        RetryFacts facts{rules_, resolver_, request, evidence};
        if (evidence == Evidence::memory) facts.remembered = node.memory.replicated.find(name_of(request));
        facts.found = found;
        facts.may_have_seen = node.memory.may_have_seen(name_of(request), creation_of_request(request, now_));
        facts.now = now_.wall;
        return request.retry.verdict = judge_retry(facts);
    }

    /// Gathers evidence in the order in which the coordinator does, until there is a verdict.
    RetryVerdict coordinate(KeyRequest& request, Replica& node, Replica& other) {
        Reading reading;
        if (judge(request, node, Evidence::memory, {}) == RetryVerdict::applied) return RetryVerdict::applied;
        if (!request.reads_first()) judge(request, node, Evidence::own_entry, open(node.entry, reading));
        if (!request.reads_first() || request.retry.verdict == RetryVerdict::applied) return request.retry.verdict;
        request.retry.seen_by_replica =
            other.memory.may_have_seen(name_of(request), creation_of_request(request, now_));
        store(node, other.entry);
        const FoundEntry found = open(node.entry, reading);
        const RetryVerdict verdict = judge(request, node, Evidence::quorum_read, found);
        if (request.replaces_found()) request.seen = reading.context;
        return verdict;
    }

    void apply(const KeyRequest& request, Replica& node, Replica& other) {
        Change change = change_of(request, now_.wall);
        change.dot = Dot{Actor{NodeId{static_cast<std::uint64_t>(&node - replicas_.data()) + 1}, 1, 0}, ++counter_};
        // Request records are often displaced in a busy key, so most writes leave none here.
        const tables::Recording recording{!rules_.is_last_write_wins && random_.below(4) == 0, false, now_.wall};
        const Bytes entry = *resolver_.update(node.entry, change, recording);
        for (Replica* replica : {&node, &other}) {
            store(*replica, entry);
            replica->memory.replicated.add(
                name_of(request), {.dot = change.dot, .context = {}, .what = content_of(request)}, now_.steady);
        }
    }

    void attempt(Write& write) {
        KeyRequest request = write.request;
        const bool is_first = !write.has_sent_first && random_.below(3) != 0;
        write.has_sent_first = write.has_sent_first || is_first;
        request.retry = RetryState::of(is_first ? Attempt::first : Attempt::repeated);
        const std::uint64_t place = random_.below(3);
        Replica &node = replicas_[place], &other = replicas_[(place + 1 + random_.below(2)) % 3];

        const RetryVerdict verdict = coordinate(request, node, other);
        ++verdicts[verdict];
        ASSERT_FALSE(request.retry.awaits_verdict());
        ASSERT_NE(verdict, RetryVerdict::reused);
        if (verdict == RetryVerdict::applied) {
            ASSERT_TRUE(write.is_applied) << "a write that was never applied is acknowledged";
        } else if (verdict == RetryVerdict::unknown) {
            ASSERT_TRUE(write.is_applied || (write.has_seen_restart && !is_first)) << "a new write is refused";
            overtaken_first_attempts += is_first ? 1 : 0;
        } else {
            const std::set<Bytes> before = values();
            apply(request, node, other);
            // A first attempt is protected only by the memory of the replicas, and only if it reads them.
            const bool is_protected = !is_first || (write.request.replaces_found() && !write.has_seen_restart);
            if (std::exchange(write.is_applied, true) && is_protected) expect_nothing_undone(write, before);
        }
    }

    void expect_nothing_undone(const Write& write, std::set<Bytes> before) {
        const std::set<Bytes> after = values();
        if (write.request.replaces_found()) {
            ASSERT_EQ(after, before) << "a write was applied twice";
        }
        ASSERT_TRUE(std::ranges::includes(after, before)) << "a write that was applied twice has replaced a later one";
    }

    tables::DeduplicatingResolver resolver_;
    tables::WriteRules rules_;
    base::SeededRandom random_;
    Now now_{.steady = Instant{0}, .wall = WallTime{1'800'000'000'000'000}};
    std::array<Replica, 3> replicas_;
    std::vector<Write> writes_;
    std::uint64_t counter_ = 0;
};

void check_against_model(const ConflictResolver& resolver, bool is_last_write_wins) {
    std::map<RetryVerdict, int> verdicts;
    int overtaken = 0;
    for (std::uint64_t seed = 1; seed <= 400; ++seed) {
        RetryModel model(resolver, is_last_write_wins, seed);
        for (int step = 0; step < 200; ++step)
            ASSERT_NO_FATAL_FAILURE(model.step()) << "seed " << seed << ", step " << step;
        for (const auto& [verdict, count] : model.verdicts) verdicts[verdict] += count;
        overtaken += model.overtaken_first_attempts;
    }
    for (const RetryVerdict verdict : {RetryVerdict::is_new, RetryVerdict::applied, RetryVerdict::unknown})
        EXPECT_GT(verdicts[verdict], 1000) << "the model rarely reaches verdict " << static_cast<int>(verdict);
    EXPECT_GT(overtaken, 50);
}

TEST(JudgeRetry, NoAttemptUndoesALaterWriteInATableWithSiblings) {
    check_against_model(dotted_version_vector::DottedVersionVector(), false);
}

TEST(JudgeRetry, NoAttemptUndoesALaterWriteUnderLastWriteWins) {
    check_against_model(last_write_wins::LastWriteWins(), true);
}

class JudgeRetryDeathTest : public testing::Test {
protected:
    JudgeRetryDeathTest() { write_.request.bytes[0] = 1; }
    RetryVerdict judge(Evidence evidence) { return judge_retry({rules_, resolver_, write_, evidence}); }

    tables::WriteRules rules_;
    dotted_version_vector::DottedVersionVector resolver_;
    KeyRequest write_;
};

TEST_F(JudgeRetryDeathTest, SkippingTheReadOrJudgingARefusedWriteAborts) {
    write_.retry = {Attempt::repeated, RetryVerdict::needs_read};
    EXPECT_EQ(judge(Evidence::memory), RetryVerdict::needs_read);
    EXPECT_DEATH(judge(Evidence::own_entry), "is not judged by one replica's entry");
    write_.retry.verdict = RetryVerdict::unknown;
    EXPECT_DEATH(judge(Evidence::memory), "a refused retry is not judged again");
}

}  // namespace
}  // namespace ashlar::request
