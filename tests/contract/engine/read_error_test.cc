// Reads that fail with an I/O error: for a while, or for good because a sector is bad.
//
// No engine may lose data or serve wrong data because of such an error. Reporting it and discarding the block are
// optional, so only the bundled engines must pass those checks.
#include <algorithm>
#include <vector>

#include "engine_test.h"

namespace ashlar::contract {
namespace {

ON_PERSISTENT_ENGINES(EngineReadError);

constexpr std::uint64_t bad_sector_bytes = 512;

/// An engine with most of its data in files, on a disk that caches nothing.
class FilledEngine {
public:
    explicit FilledEngine(const EngineCase& engine) : engine_(engine) {
        Rig rig(engine, std::make_shared<sim::FaultyDisk>());
        for (std::uint64_t n = 0; n < 400; ++n) {
            const Key key{(n + 1) * 0x9e3779b97f4a7c15u, 1, kit::text("key ", n)};
            EXPECT_OK(rig.put_patiently({{key, slot_of(n, 300)}}));
            join_into(model, key, slot_of(n, 300));
        }
        EXPECT_OK(rig.sync());
        EXPECT_OK(rig.maintain());
        image_ = rig.crash(0, sim::Loss::nothing);
    }

    std::shared_ptr<sim::FaultyDisk> disk() const {
        std::shared_ptr<sim::FaultyDisk> copy = image_->crash(0, sim::Loss::nothing);
        copy->set_page_cache(sim::FaultyDisk::PageCache::empty);
        return copy;
    }

    /// Runs maintenance once a second, which may fail while the disk does.
    void wait(Rig& rig, int seconds_in_all) {
        for (int i = 0; i < seconds_in_all; ++i) (void)rig.maintain(now_ = now_ + seconds(1), 20);
    }

    /// Reads every key, and returns how many reads fail. A key may be absent only if it lies in a discarded block.
    std::size_t failed_reads(Rig& rig, const std::vector<BadBlock>& discarded = {}) const {
        std::size_t failed = 0;
        for (const auto& [key, entry] : model) {
            const Result<Bytes> found = rig.get(key);
            failed += found ? 0 : 1;
            const auto holds = [token = key.token](const BadBlock& bad) { return bad.tokens.holds(token); };
            if (!found || (found->empty() && std::ranges::any_of(discarded, holds))) continue;
            EXPECT_EQ(*found, entry) << show(key);
        }
        const Result<Content> scanned = rig.content();
        EXPECT_TRUE(!scanned || !discarded.empty() || same_content(model, *scanned));
        return failed + (scanned ? 0 : 1);
    }

    /// Checks that the engine has all its data and reports no damage, also after a restart.
    void expect_unharmed(Rig& rig) {
        wait(rig, 40);
        EXPECT_TRUE(rig->bad_blocks().empty() || !is_bundled(engine_));
        EXPECT_TRUE(rig.health().damaged_files == 0 || !is_bundled(engine_));
        if (is_bundled(engine_)) {
            EXPECT_EQ(failed_reads(rig), 0u);
        }
        ASSERT_TRUE(rig.reopen()) << rig.why_not().detail;
        EXPECT_EQ(failed_reads(rig), 0u);
    }

    Content model;

private:
    EngineCase engine_;
    std::shared_ptr<sim::FaultyDisk> image_;
    WallTime now_{0};
};

struct Sector {
    std::string path;
    std::uint64_t offset;
};

/// Returns the first and the last sector of each file, where headers, footers and indexes lie, and one in between.
std::vector<Sector> sectors_of(const sim::FaultyDisk& disk) {
    std::vector<Sector> out;
    for (const std::string& path : disk.files()) {
        const std::uint64_t size = disk.contents(path).size();
        if (size != 0) out.push_back({path, 0});
        if (size <= bad_sector_bytes) continue;
        out.push_back({path, size / 2});
        out.push_back({path, size - bad_sector_bytes});
    }
    return out;
}

bool is_scrub_clean(Rig& rig) {
    const auto scrub = rig->scrub();
    scrub->run();
    return scrub->finish() && scrub->bad.empty();
}

TEST_P(EngineReadError, OfTheWholeDiskForMinutesLosesNothing) {
    FilledEngine filled(GetParam());
    Rig rig(GetParam(), filled.disk());
    ASSERT_TRUE(rig.open()) << rig.log();
    rig.disk().fail_all_reads(true);
    const bool has_failed = filled.failed_reads(rig) != 0;
    EXPECT_TRUE(!has_failed || !is_scrub_clean(rig));
    for (int second = 0; second < 300 && has_failed && is_bundled(GetParam()); ++second) {
        ASSERT_NE(rig.health().damaged_files, 0u) << "after " << second << " s";
        ASSERT_TRUE(rig->bad_blocks().empty()) << "the node would discard them, after " << second << " s";
        filled.wait(rig, 1);
    }
    rig.disk().fail_all_reads(false);
    filled.expect_unharmed(rig);
}

TEST_P(EngineReadError, OfAnySectorThatPassesLosesNothing) {
    FilledEngine filled(GetParam());
    for (const bool at_start : {false, true})
        for (const Sector& sector : sectors_of(*filled.disk())) {
            SCOPED_TRACE(kit::text(sector.path, " at ", sector.offset, at_start ? ", during the start" : ""));
            const auto disk = filled.disk();
            if (at_start) disk->fail_sectors(sector.path, sector.offset, bad_sector_bytes);
            Rig rig(GetParam(), disk);
            ASSERT_TRUE(rig.open() || at_start) << rig.log();
            disk->fail_sectors(sector.path, sector.offset, bad_sector_bytes);
            if (rig.open()) {
                const bool has_failed = filled.failed_reads(rig) != 0;
                EXPECT_TRUE(!has_failed || rig.health().damaged_files != 0 || !is_bundled(GetParam()));
                EXPECT_TRUE(!is_scrub_clean(rig) || !has_failed) << "reads fail, but a scrub finds nothing";
                filled.wait(rig, 3);
                EXPECT_TRUE(rig->bad_blocks().empty() || !is_bundled(GetParam())) << "the node would discard them";
            }
            disk->mend_sectors();
            ASSERT_TRUE(rig.open() || rig.reopen()) << rig.why_not().detail;
            filled.expect_unharmed(rig);
            if (HasFailure()) return;
        }
}

TEST_P(EngineReadError, OfAnySectorThatStaysBadIsReportedUntilTheBlockIsDiscarded) {
    FilledEngine filled(GetParam());
    std::size_t repairs = 0;
    bool can_discard = false;
    for (const Sector& sector : sectors_of(*filled.disk())) {
        SCOPED_TRACE(kit::text(sector.path, " at ", sector.offset));
        const auto disk = filled.disk();
        disk->fail_sectors(sector.path, sector.offset, bad_sector_bytes);
        Rig rig(GetParam(), disk);
        if (!rig.open()) continue;
        can_discard = code_of(rig->give_up({"no such file", 0, {}, ""})) != static_cast<int>(Code::unsupported);
        if (filled.failed_reads(rig) == 0) continue;
        EXPECT_FALSE(is_scrub_clean(rig));
        for (int second = 0; second < 60; ++second) {
            ASSERT_TRUE(rig.health().damaged_files != 0 || !is_bundled(GetParam())) << "after " << second << " s";
            filled.wait(rig, 1);
        }
        const std::vector<BadBlock> bad = rig->bad_blocks();
        if (!can_discard) continue;
        for (const BadBlock& block : bad) ASSERT_OK(rig->give_up(block));
        const bool is_readable = filled.failed_reads(rig, bad) == 0;
        ASSERT_TRUE(is_readable || !is_bundled(GetParam()));
        if (!is_readable) continue;
        // The other replicas bring the entries back, and maintenance rewrites the file.
        for (const auto& [key, entry] : filled.model) {
            const Write write{key.at(), entry};
            if (taken(rig.get(key)).empty()) {
                ASSERT_OK(rig->apply({&write, 1}));
            }
            ASSERT_OK(rig.maintain());
        }
        ASSERT_OK(rig.sync());
        filled.expect_unharmed(rig);
        EXPECT_TRUE(is_scrub_clean(rig) || !is_bundled(GetParam()));
        if (HasFailure()) return;
        ++repairs;
    }
    EXPECT_TRUE(repairs != 0 || !can_discard || !is_bundled(GetParam()));
}

/// The node keeps a block of which it has the last copy, however long the error has lasted.
TEST_P(EngineReadError, ThatPassesAfterMinutesLosesNothingIfTheBlockWasKept) {
    FilledEngine filled(GetParam());
    for (const Sector& sector : sectors_of(*filled.disk())) {
        SCOPED_TRACE(kit::text(sector.path, " at ", sector.offset));
        const auto disk = filled.disk();
        disk->fail_sectors(sector.path, sector.offset, bad_sector_bytes);
        Rig rig(GetParam(), disk);
        if (!rig.open() || filled.failed_reads(rig) == 0) continue;
        filled.wait(rig, 130);
        disk->mend_sectors();
        filled.expect_unharmed(rig);
        if (HasFailure()) return;
    }
}

}  // namespace
}  // namespace ashlar::contract
