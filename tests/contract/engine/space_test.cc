// Tests of disk space: what an engine reports about it, and how the engine recovers from a full disk.
#include "engine_test.h"

namespace ashlar::contract {
namespace {

class EngineSpace : public PersistentEngineTest {
protected:
    void SetUp() override {
        SKIP_BEFORE_REVISION_5();
        PersistentEngineTest::SetUp();
    }

    /// Advances the clock by a second, runs the engine's maintenance, and then writes and syncs one new key.
    Result<void> write_one(Rig& rig) {
        now_ = now_ + seconds(1);
        (void)rig.maintain(now_, 100);
        const Key key = key_of(++stamp_);
        const Slot slot = slot_of(stamp_, 1000);
        const Result<Sequence> applied = rig.put_patiently({{key, slot}});
        if (applied) join_into(model_, key, slot);
        const Result<void> synced = rig.sync();
        return applied ? synced : applied.error();
    }

    /// Writes until the engine reports a full disk, and checks its state. A preallocated log may first absorb 20 MB.
    void write_until_full(Rig& rig) {
        Result<void> written;
        for (int n = 0; written && n < 20'000; ++n) written = write_one(rig);
        ASSERT_FALSE(written) << "the engine accepted 20 MB on a full disk";
        ASSERT_EQ(written.error().code, Code::no_space) << written.error().detail;
        for (int n = 0; n < 3; ++n) (void)write_one(rig);
        EXPECT_EQ(code_of(rig.put(key_of(0), slot_of(0, 1000))), static_cast<int>(Code::no_space))
            << "apply() must fail with no_space while the disk is full";
        EXPECT_TRUE(rig.health().is_disk_full) << "health() must report is_disk_full while writes lack space";
        EXPECT_FALSE(rig.health().is_stopped) << "a full disk must not stop the engine";
        EXPECT_TRUE(same_content(model_, taken(rig.content()))) << "reads must work on a full disk";
    }

    void expect_recovery(Rig& rig) {
        Result<void> written = write_one(rig);
        for (int n = 0; !written && n < 60; ++n) written = write_one(rig);
        ASSERT_OK(written) << "the engine must accept writes again by itself once there is space\n" << rig.log();
        EXPECT_FALSE(rig.health().is_disk_full);
        EXPECT_TRUE(rig->stats().writable);
        for (int n = 0; n < 100; ++n) ASSERT_OK(write_one(rig));
        EXPECT_EQ(rig->synced(), rig->applied());
        Rig after(GetParam(), rig.crash(0, sim::Loss::everything));
        ASSERT_TRUE(after.open()) << after.log();
        EXPECT_TRUE(same_content(model_, taken(after.content()))) << "the retried sync did not store every write";
    }

    Content model_;
    std::uint64_t stamp_ = 1000;
    WallTime now_{0};
};
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(EngineSpace);
INSTANTIATE_TEST_SUITE_P(Engines, EngineSpace, testing::ValuesIn(persistent_engines()), case_name);

TEST_P(EngineSpace, WritesResumeWhenAFullDiskHasSpaceAgain) {
    Rig rig(GetParam(), disk_);
    ASSERT_TRUE(rig.open()) << rig.log();
    fill(rig, model_, 150, 2, 800);
    disk_->set_capacity(disk_->used() + 3000);
    ASSERT_NO_FATAL_FAILURE(write_until_full(rig));
    disk_->set_capacity(std::nullopt);
    expect_recovery(rig);
}

/// The test fails all appends although the disk reports free space, as a disk quota or another program could.
TEST_P(EngineSpace, ASyncThatFailsForLackOfSpaceSucceedsOnceThereIsSpace) {
    Rig rig(GetParam(), disk_);
    ASSERT_TRUE(rig.open()) << rig.log();
    fill(rig, model_, 150, 2, 800);
    disk_->judge([](const sim::Call& call) {
        return call.kind == sim::CallKind::append ? std::optional(Code::no_space) : std::nullopt;
    });
    ASSERT_NO_FATAL_FAILURE(write_until_full(rig));
    disk_->heal();
    expect_recovery(rig);
}

TEST_P(EngineSpace, StartsOnAFullDiskAndAcceptsWritesOnceThereIsSpace) {
    Rig first(GetParam(), disk_);
    ASSERT_TRUE(first.open()) << first.log();
    fill(first, model_, 150, 2, 800);
    for (int n = 0; n < 20; ++n) ASSERT_OK(write_one(first));
    const auto disk = first.crash(0, sim::Loss::nothing);
    disk->set_capacity(0);
    Rig rig(GetParam(), disk);
    ASSERT_TRUE(rig.open()) << "the engine must start on a full disk\n" << rig.log();
    ASSERT_NO_FATAL_FAILURE(write_until_full(rig));
    disk->set_capacity(std::nullopt);
    expect_recovery(rig);
}

TEST_P(EngineSpace, TheConfiguredDiskReserveIsReportedAndKeptFree) {
    const Descriptor& descriptor = *GetParam().descriptor;
    const auto* declared = std::ranges::find(descriptor.resources, Resource::Kind::disk_reserve, &Resource::kind);
    if (declared == descriptor.resources.end()) GTEST_SKIP() << "the engine declares no disk reserve";
    Overrides overrides = small();
    overrides[declared->setting] = "1MiB";
    const auto reserve = static_cast<std::uint64_t>(fill_settings(descriptor, overrides).integer(declared->setting));
    Rig rig(GetParam(), disk_, overrides);
    ASSERT_TRUE(rig.open()) << rig.log();
    EXPECT_EQ(rig.health().disk_reserve_bytes, reserve);
    disk_->set_capacity(disk_->used() + reserve + (64 << 10));
    ASSERT_NO_FATAL_FAILURE(write_until_full(rig));
    EXPECT_GE(taken(disk_->free_bytes()), reserve / 2) << "writes have used up the reserve";
    EXPECT_LE(rig->figures().disk_free_bytes, reserve + (128 << 10));
}

TEST_P(EngineSpace, ReportedDataAndLogBytesAddUpToTheDiskSpaceUsed) {
    Rig rig(GetParam(), disk_);
    ASSERT_TRUE(rig.open()) << rig.log();
    for (std::uint64_t round = 0; round < 6; ++round) {
        fill(rig, model_, 10, 1, 4000 << round, 1 + round * 10, round * 10);
        ASSERT_OK(write_one(rig));  // An engine may notice only at its next sync that a log file is gone.
        const EngineStats stats = rig->stats();
        const std::uint64_t reported = stats.disk_bytes + stats.log_bytes, used = disk_->used();
        ASSERT_LE(reported, used * 9 / 8 + 4096) << "disk_bytes must not include log_bytes; the node adds the two";
        // Preallocated space and small files need not be counted exactly.
        ASSERT_TRUE(round < 5 || reported >= used / 2)
            << "the engine reports " << reported << " bytes, but its files have " << used;
    }
}

}  // namespace
}  // namespace ashlar::contract
