// The decisions of a mirror, in a seeded model of two clusters under faults. ASHLAR_MIRROR_SEEDS sets the number of
// seeds.
#include <gtest/gtest.h>

#include <cstdlib>

#include "mirror/audit.h"
#include "mirror_model_ports.h"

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
    for (const char* name :
         {"accepted loss", "copied back", "emptied target", "lost removal", "lost target node", "promotion", "recovery",
          "recovery point", "reverted target", "silent loss", "stop", "takeover", "wrong clock"})
        EXPECT_GT(events[name], 10) << name;
}

TEST(MirrorModel, FindsEachPlantedBug) {
    for (const Bug bug : {Bug::ignores_leases, Bug::ignores_promotions, Bug::is_always_caught_up, Bug::hides_recoveries,
                          Bug::invents_tombstones, Bug::hides_clocks, Bug::hides_lost_nodes, Bug::hides_connections,
                          Bug::hides_removals}) {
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

TEST(MirrorDifference, AFailbackQuestionsOnlyWhatMayNotHaveBeenCopied) {
    // The recovery point was at 100 s, the promotion at 110 s, and the reverse mirror began at 150 s.
    const Baseline failback{200'000'000, 0, 150'000'000, Fork{110'000'000, 100'000'000, 150'000'000}};
    const auto judge = [&](const Entry& source, const Entry& target) {
        return difference_of(source, target, failback);
    };
    Entry removed;
    removed.context.assign(40, '-');
    EXPECT_EQ(judge(entry_with("new", 120), entry_with("copied", 99)), Difference::harmless);
    EXPECT_EQ(judge(entry_with("newer", 170), entry_with("new", 160)), Difference::harmless);
    EXPECT_EQ(judge(entry_with("new", 120), entry_with("paid", 101)), Difference::contested);
    EXPECT_EQ(judge(entry_with("new", 120), entry_with("paid", 130)), Difference::contested);
    EXPECT_EQ(judge(entry_with("copied late", 105), entry_with("paid", 101)), Difference::older);
    EXPECT_EQ(judge(removed, entry_with("copied", 99)), Difference::removed);
    EXPECT_EQ(judge(removed, entry_with("paid", 101)), Difference::recreated);
    EXPECT_EQ(judge(entry_with("[1]", 95, "set"), entry_with("[1,2]", 90, "set")), Difference::harmless);
    EXPECT_EQ(judge(entry_with("[1,2]", 95, "set"), entry_with("[1]", 90, "set")), Difference::shrunk);
    EXPECT_TRUE(is_revived(entry_with("copied", 95), failback));
    EXPECT_FALSE(is_revived(entry_with("new", 120), failback));
}

TEST(MirrorDifference, ALostTouchIsAnOlderValue) {
    Entry brief = entry_with("a", 40), touched = entry_with("a", 50);
    brief.values.front().__set_expires_us(210'000'000);
    touched.values.front().__set_expires_us(900'000'000);
    const Baseline baseline{200'000'000, 0, 100'000'000};
    EXPECT_EQ(difference_of(brief, touched, baseline), Difference::older);
    EXPECT_EQ(difference_of(touched, brief, baseline), Difference::harmless);

    touched.context = model::context_with(7);
    std::vector<Witness> witnesses;
    note_witnesses(witnesses, {&touched, 1}, false, 100'000'000);
    Entry expired;
    expired.context = touched.context;
    EXPECT_TRUE(has_gone_back(witnesses.at(0), expired, client::TableKind::latest_wins, 300'000'000));
    EXPECT_FALSE(has_gone_back(witnesses.at(0), expired, client::TableKind::latest_wins, 900'000'000));
}

TEST(MirrorFindings, ConsentCoversNewWritesButNoFurtherLoss) {
    const auto with = [](Difference difference, int count) {
        Findings out;
        out.keys = 500;
        out.add(Difference::lost, "k");
        for (int i = 0; i < count; ++i) out.add(difference, "k");
        return out;
    };
    const auto told = with(Difference::older, 1).counts();
    EXPECT_FALSE(with(Difference::older, 1).exceed(told));
    EXPECT_FALSE(with(Difference::rewritten, 499).exceed(told));
    EXPECT_FALSE(with(Difference::removed, 50).exceed(told));
    EXPECT_TRUE(with(Difference::removed, 51).exceed(told));
    for (const Difference loss : {Difference::lost, Difference::revived}) EXPECT_TRUE(with(loss, 1).exceed(told));
}

}  // namespace
}  // namespace ashlar::cli::mirror
