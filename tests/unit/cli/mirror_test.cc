// The decisions of a mirror, in a seeded model of two clusters under faults. ASHLAR_MIRROR_SEEDS sets the number of
// seeds.
#include <gtest/gtest.h>

#include <cstdlib>

#include "mirror/difference.h"
#include "mirror_model.h"

namespace ashlar::cli::mirror {
namespace {

using model::Bug, model::World;

TEST(MirrorModel, KeepsLastCopiesAndReportsTheTrueRecoveryPoint) {
    const char* given = std::getenv("ASHLAR_MIRROR_SEEDS");
    const std::uint64_t seeds = given != nullptr ? std::strtoull(given, nullptr, 10) : 150;
    std::map<std::string, int> events;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        World world(seed, Bug::none);
        EXPECT_EQ(world.run(), "") << "seed " << seed;
        for (const auto& [name, count] : world.events) events[name] += count;
    }
    for (const char* name : {"accepted loss", "copied back", "emptied target", "lost target node", "promotion",
                             "recovery", "recovery point", "silent loss", "stop", "takeover", "wrong clock"})
        EXPECT_GT(events[name], 10) << name;
}

TEST(MirrorModel, FindsEachPlantedBug) {
    for (const Bug bug : {Bug::ignores_leases, Bug::ignores_promotions, Bug::is_always_caught_up, Bug::hides_recoveries,
                          Bug::invents_tombstones, Bug::hides_clocks, Bug::hides_lost_nodes}) {
        std::uint64_t seed = 1;
        while (seed <= 1000 && World(seed, bug).run().empty()) ++seed;
        EXPECT_LE(seed, 1000u) << "bug " << static_cast<int>(bug);
    }
}

Entry entry_with(const std::string& value, std::int64_t written_s, const char* kind = "") {
    Entry out;
    thrift::VersionValue& version = out.values.emplace_back();
    version.value = value;
    version.written_us = written_s * 1'000'000;
    version.kind = kind;
    return out;
}

TEST(MirrorDifference, TellsLostDataFromNewWrites) {
    const Baseline until_100_s{200'000'000, 0, 100'000'000};
    const auto judge = [&](const Entry& source, const Entry& target) {
        return difference_of(source, target, until_100_s);
    };
    Entry unknown, removed, expiring = entry_with("a", 50);
    unknown.context.assign(26, '-');
    removed.context.assign(40, '-');
    expiring.values.front().__set_expires_us(210'000'000);
    EXPECT_EQ(judge(unknown, entry_with("a", 50)), Difference::lost);
    EXPECT_EQ(judge(removed, entry_with("a", 50)), Difference::removed);
    EXPECT_EQ(judge(unknown, expiring), Difference::harmless);
    EXPECT_EQ(judge(entry_with("a", 40), entry_with("a", 50)), Difference::harmless);
    EXPECT_EQ(judge(entry_with("b", 40), entry_with("a", 50)), Difference::older);
    EXPECT_EQ(judge(entry_with("b", 150), entry_with("a", 50)), Difference::rewritten);
    EXPECT_EQ(judge(entry_with("1", 150, "counter"), entry_with("70", 50, "counter")), Difference::shrunk);
    EXPECT_EQ(judge(entry_with("71", 150, "counter"), entry_with("70", 50, "counter")), Difference::rewritten);
}

}  // namespace
}  // namespace ashlar::cli::mirror
