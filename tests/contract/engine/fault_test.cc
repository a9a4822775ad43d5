// Calls that fail: every one of them once, every sync, every read, a disk that fills up. The engine says so, stops
// what it must and keeps serving what it can; nothing promised is lost.
#include "ordeal.h"

namespace ashlar::contract {
namespace {

ON_PERSISTENT_ENGINES(EngineFault);
ON_EVERY_ENGINE(EnginePressure);

/// What holds after any fault: the running engine serves all it took (or says that it cannot), and a power cut keeps
/// the promises.
void judge_running(EngineCase engine, Rig& rig, const Witness& witness, std::uint64_t seed) {
    auto found = rig.content();
    if (found) {
        ASSERT_TRUE(witness.holds_all(*found)) << rig.log();
    }
    for (auto loss : {sim::Loss::everything, sim::Loss::lottery, sim::Loss::nothing}) {
        auto disk = rig.crash(seed, loss);
        disk->set_capacity(std::nullopt);
        Rig after(engine, disk);
        ASSERT_TRUE(after.open()) << after.log();
        auto kept = after.content();
        ASSERT_OK(kept);
        ASSERT_TRUE(witness.judge(*kept)) << after.log();
    }
}

/// The calls of an undisturbed run that a predicate likes.
template <class Likes>
std::vector<std::uint64_t> calls_of(EngineCase engine, const Script& script, Likes likes) {
    auto disk = std::make_shared<sim::FaultyDisk>();
    disk->record(true);
    Rig rig(engine, disk);
    Witness witness;
    EXPECT_TRUE(play(script, rig, witness).to_the_end) << rig.log();
    std::vector<std::uint64_t> numbers;
    for (const sim::Call& call : disk->trace())
        if (likes(call)) numbers.push_back(call.number);
    return numbers;
}

}  // namespace

void fail_every_sync(const EngineCase& engine) {
    Script script;
    script.seed = 31;
    std::uint64_t stopped = 0;
    for (std::uint64_t number : calls_of(engine, script, [](const sim::Call& c) { return c.syncs(); })) {
        SCOPED_TRACE(kit::text("call ", number));
        auto disk = std::make_shared<sim::FaultyDisk>();
        disk->fail_call(number);
        Rig rig(engine, disk);
        if (!rig.open()) continue;  // the sync was part of making the engine: refusing is right
        Witness witness;
        Outcome outcome = play(script, rig, witness);
        disk->heal();
        if (!outcome.sync) {
            ++stopped;
            EXPECT_FALSE(rig->stats().writable);
            EXPECT_NE(rig->stats().why_not, "");
            EXPECT_TRUE(rig.health().is_stopped || !engine.has_revision_5())
                << "health() must report is_stopped after a failed sync";
            EXPECT_EQ(code_of(rig.put(key_of(1), slot_of(900'000))), static_cast<int>(Code::closed));
            Result<void> retried = rig.sync();
            EXPECT_FALSE(retried.has_value() && rig->stats().synced == rig->stats().applied)
                << "a failed sync must not be retried and reported as successful";
            EXPECT_OK(rig.content()) << "reads must still work after a failed sync";
        } else if (!outcome.apply) {
            EXPECT_EQ(outcome.apply.error().code, Code::closed) << outcome.apply.error().detail;
        }
        judge_running(engine, rig, witness, number);
        if (testing::Test::HasFatalFailure()) return;
    }
    EXPECT_GT(stopped, 10u) << "too few of the injected faults made a sync fail";
}

namespace {

TEST_P(EngineFault, AFailedSyncStopsWritesForGood) {
    fail_every_sync(GetParam());
}

TEST_P(EngineFault, AnyCallMayFailOnce) {
    Script script;
    script.seed = 32;
    auto numbers = calls_of(GetParam(), script, [](const sim::Call& c) { return true; });
    std::uint64_t step = stride(1 + numbers.size() / 400);
    for (std::size_t i = 0; i < numbers.size(); i += step) {
        for (Code code : {Code::io, Code::no_space}) {
            SCOPED_TRACE(kit::text("call ", numbers[i], " code ", static_cast<int>(code)));
            auto disk = std::make_shared<sim::FaultyDisk>();
            disk->fail_call(numbers[i], code);
            Rig rig(GetParam(), disk);
            if (!rig.open()) {
                disk->heal();
                ASSERT_TRUE(rig.reopen()) << "the engine must open after an earlier attempt failed\n" << rig.log();
            }
            Witness witness;
            const Outcome outcome = play(script, rig, witness);
            disk->heal();
            if (!outcome.sync && GetParam().has_revision_5()) {
                const bool is_passing = outcome.sync.error().code == Code::no_space;
                EXPECT_NE(rig.health().is_stopped, is_passing)
                    << "a failed sync must stop writes unless it fails with no_space: " << outcome.sync.error().detail;
            }
            judge_running(GetParam(), rig, witness, numbers[i]);
            if (HasFatalFailure()) return;
        }
    }
}

TEST_P(EngineFault, AllCallsMayFailFromOneOn) {
    Script script;
    script.seed = 33;
    auto numbers = calls_of(GetParam(), script, [](const sim::Call& c) { return true; });
    std::uint64_t step = stride(1 + numbers.size() / 200);
    for (std::size_t i = 0; i < numbers.size(); i += step) {
        SCOPED_TRACE(kit::text("from call ", numbers[i]));
        auto disk = std::make_shared<sim::FaultyDisk>();
        disk->fail_from(numbers[i]);
        Rig rig(GetParam(), disk);
        Witness witness;
        if (rig.open()) play(script, rig, witness);
        if (rig.open()) {
            for (std::uint64_t n = 0; n < script.keys; ++n) {
                auto found = rig.get(key_of(n));
                if (!found) continue;
                Content one, wanted;
                if (!found->empty()) one.emplace(key_of(n), *found);
                if (!witness.wanted(key_of(n)).empty()) wanted.emplace(key_of(n), witness.wanted(key_of(n)));
                ASSERT_TRUE(same_content(witness.settled(wanted), witness.settled(one)));
            }
        }
        disk->heal();
        if (rig.open()) judge_running(GetParam(), rig, witness, numbers[i]);
        if (HasFatalFailure()) return;
    }
}

/// New keys, for an engine may write a known one over its former entry. One may also have set aside room for them all.
TEST_P(EngineFault, AFullDiskStopsWritesOnly) {
    Rig rig(GetParam(), disk_);
    ASSERT_TRUE(rig.open()) << rig.log();
    Content model;
    fill(rig, model, 200, 3, 800);
    rig.disk().set_capacity(rig.disk().used() + (96 << 10));
    Content synced = model;  // behind a sync that failed the last write may be there or not
    bool refused = false;
    for (std::uint64_t n = 0; n < 2000 && !refused; ++n) {
        const Key key = key_of(1000 + n);
        const Slot slot = slot_of(100'000 + n, 800);
        refused = !rig.put_patiently({{key, slot}}).has_value();
        if (refused) break;
        join_into(model, key, slot);
        refused = !rig.sync().has_value();
        if (!refused) join_into(synced, key, slot);
        (void)rig.maintain(WallTime{0}, 1).has_value();
    }
    ASSERT_TRUE(refused || is_outside(GetParam())) << "the engine never reported that the disk was full";
    auto found = rig.content();
    ASSERT_OK(found) << "reads must still work when the disk is full";
    EXPECT_TRUE(same_content(model, *found)) << "the data changed when the disk was full";
    ASSERT_OK(rig->retire({TokenRange{}, TableId{2}, true, WallTime{0}}))
        << "dropping a table must work on a full disk";

    ASSERT_TRUE(rig.reopen()) << "recovery must work on a full disk\n" << rig.log();
    found = rig.content();
    ASSERT_OK(found);
    if (*found != model) model = synced;
    EXPECT_TRUE(same_content(model, *found)) << rig.log();
    rig.disk().set_capacity(std::nullopt);
    ASSERT_TRUE(rig.reopen()) << rig.log();
    fill(rig, model, 100, 1, 800, 200'000);
    EXPECT_TRUE(same_content(model, taken(rig.content())));
}

TEST_P(EngineFault, DroppingATableFreesAFullDisk) {
    Rig rig(GetParam(), disk_);
    ASSERT_TRUE(rig.open()) << rig.log();
    Content model;
    for (std::uint64_t n = 0; n < 600; ++n) {
        Key key = key_of(n, static_cast<std::uint32_t>(1 + n % 2));
        ASSERT_OK(rig.put_patiently({{key, slot_of(n + 1, 800)}}));
        join_into(model, key, slot_of(n + 1, 800));
    }
    ASSERT_OK(rig.sync());
    ASSERT_OK(rig.maintain());
    std::uint64_t before = rig.disk().used();
    rig.disk().set_capacity(before + (160 << 10));
    ASSERT_OK(rig->retire({TokenRange{}, TableId{1}, true, WallTime{0}}));
    // Another engine may need room for all that is left before it lets go of its files.
    if (is_outside(GetParam())) rig.disk().set_capacity(std::nullopt);
    ASSERT_OK(rig.sync());
    ASSERT_OK(rig.maintain());
    std::erase_if(model, [](const auto& held) { return held.first.table == 1; });
    EXPECT_TRUE(same_content(model, taken(rig.content())));
    const bool is_smaller = rig.disk().used() < before * 4 / 5;
    // Or it keeps the room for what comes next.
    EXPECT_TRUE(is_smaller || is_outside(GetParam())) << "space must be reclaimed without a further write";
    ASSERT_TRUE(rig.reopen()) << rig.log();
    EXPECT_TRUE(same_content(model, taken(rig.content())));
    if (!is_smaller) rig.disk().set_capacity(before + (160 << 10));
    fill(rig, model, is_smaller ? 50 : 300, 1, 500, 10'000, 1000);
    EXPECT_TRUE(same_content(model, taken(rig.content())));
}

TEST_P(EnginePressure, IsAnsweredNotSuffered) {
    Overrides overrides = small();  // of our own engines
    overrides["capacity_bytes"] = "1MiB";
    Rig rig(GetParam(), disk_, overrides);
    ASSERT_TRUE(rig.open()) << rig.log();
    Content model;
    Result<Sequence> done = Sequence{0};
    std::uint64_t stamp = 0;
    while (done && stamp < 20'000) {
        ++stamp;
        done = rig.put(key_of(stamp), slot_of(stamp, 1000));
        if (done) join_into(model, key_of(stamp), slot_of(stamp, 1000));
    }
    if (done && is_outside(GetParam()))
        GTEST_SKIP() << "the engine accepted 20 MB unflushed; use --set to lower its limit and run this test";
    ASSERT_FALSE(done) << "the engine accepted 20 MB of unflushed writes without reaching a limit";
    // Another engine may have either bound.
    const Code bound = GetParam().persistent() ? Code::overloaded : Code::no_space;
    const bool is_full = done.error().code == Code::no_space;
    EXPECT_TRUE(done.error().code == bound || (is_outside(GetParam()) && is_full))
        << testing::PrintToString(done.error().code);
    EXPECT_NE(done.error().detail, "");
    EXPECT_TRUE(same_content(model, taken(rig.content()))) << "a rejected batch was partly applied";
    if (is_full) {
        ASSERT_OK(rig->retire({TokenRange{}, TableId{1}, true, WallTime{0}}));
        model.clear();
    }
    ASSERT_OK(rig.sync());
    ASSERT_OK(rig.maintain());
    fill(rig, model, 20, 1, 500, 100'000);
    EXPECT_TRUE(same_content(model, taken(rig.content())));
}

}  // namespace
}  // namespace ashlar::contract
