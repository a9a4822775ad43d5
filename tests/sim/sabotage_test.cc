// Shows that the simulator's checks can fail: each injected bug must be caught by a seed that is clean without it.
//
// A test tries one seed after another, so it does not depend on the trace of any seed. This file therefore lists only
// bugs that many seeds catch. The others have scripted plays, as README.md explains.
#include <gtest/gtest.h>

#include <cstdlib>
#include <iterator>
#include <map>
#include <sstream>

#include "cluster.h"
#include "verdict.h"
#include "words.h"

namespace ashlar::sim {
namespace {

/// A bug that one seed in ten catches escapes this many seeds with a probability below one in a billion.
constexpr std::uint64_t seeds_max = 200;

struct Planted {
    Sabotage sabotage;
    const char* name;
    const char* options;         ///< The options of ashlar-sim that select the seeds.
    const char* complaint = "";  ///< If not empty, only a complaint that contains this text counts.
};

void PrintTo(const Planted& row, std::ostream* out) {
    *out << row.name << " " << row.options;
}

Plan plan_of(const char* options, std::uint64_t seed = 1) {
    std::istringstream text(options);
    const std::vector<std::string> words{std::istream_iterator<std::string>(text), {}};
    Plan plan;
    plan.seed = seed;
    plan.recipe.engine = "lsm";
    for (std::size_t at = 0, taken = 0; at < words.size(); at += taken) {
        taken = take_words(std::span(words).subspan(at), plan);
        if (taken != 0) continue;
        ADD_FAILURE() << "unknown option " << words[at];
        break;
    }
    return plan;
}

/// Returns the first seed that catches the bug with the expected complaint, or 0 if none does.
std::uint64_t first_catching_seed(const Planted& planted, bool ignores_invariants) {
    Plan plan = plan_of(planted.options);
    plan.recipe.sabotage = planted.sabotage;
    plan.ignores_invariants = ignores_invariants;
    for (; plan.seed <= seeds_max; ++plan.seed) {
        const std::optional<std::string> complaint = run(plan).complaint;
        if (!complaint || complaint->find(planted.complaint) == std::string::npos) continue;
        if (!ignores_invariants && !complaint->starts_with("invariant violated: ")) continue;
        testing::Test::RecordProperty("seed", std::to_string(plan.seed));
        return plan.seed;
    }
    return 0;
}

/// Returns the complaint of a run without a bug, or an empty string. Many bugs share such a run, so it is remembered.
const std::string& honest_complaint(const Plan& plan) {
    static std::map<std::string, std::string> complaints;
    const auto [at, is_new] = complaints.try_emplace(words_for(plan));
    if (is_new) at->second = run(plan).complaint.value_or("");
    return at->second;
}

std::string name_of_row(const testing::TestParamInfo<Planted>& row) {
    return row.param.name;
}

#define BUG(bug, ...)                    \
    Planted {                            \
        Sabotage::bug, #bug, __VA_ARGS__ \
    }

class PlantedBug : public testing::TestWithParam<Planted> {};

TEST_P(PlantedBug, IsCaughtByASeedThatIsCleanWithoutIt) {
    // The bug is let past the kernel's invariants, because it is meant to prove the simulator's own checks.
    const std::uint64_t seed = first_catching_seed(GetParam(), true);
    ASSERT_NE(seed, 0u) << "none of " << seeds_max << " seeds caught the bug";
    const Plan honest = plan_of(GetParam().options, seed);
    EXPECT_EQ(honest_complaint(honest), "") << "ashlar-sim " << words_for(honest);
}

constexpr const char* single = "";
constexpr const char* cluster = "--nodes 3 --seconds 20 --without tables";
constexpr const char* moving = "--nodes 3 --seconds 20 --without tables --with ring";
constexpr const char* groups = "--groups --nodes 3 --seconds 12";
constexpr const char* serial = "--serial --nodes 3 --seconds 20 --without tables";

INSTANTIATE_TEST_SUITE_P(OneNode, PlantedBug,
                         testing::Values(BUG(acknowledge_before_sync, single), BUG(reuse_counters, single),
                                         BUG(last_writer_wins, single), BUG(drop_tombstones, single),
                                         BUG(forget_requests, single), BUG(take_retry_for_new, "--without clock")),
                         name_of_row);

constexpr Planted in_clusters[] = {
    BUG(last_writer_wins, cluster),
    BUG(two_on_one_node, cluster),
    BUG(skip_first_write, cluster),
    BUG(drop_dirty_marks, cluster),
    BUG(fill_unsynced, moving),
    BUG(show_load_late, moving, "wrong hash"),
    BUG(shift_halves, "--nodes 5 --seconds 20 --without tables --with doubling"),
    BUG(hire_twice, "--days 1"),
    BUG(keep_old_rights, "--rights --nodes 3 --seconds 20 --without tables"),
    BUG(inherit_rights, "--rights --nodes 3 --without tables"),
    BUG(forget_machines, "--machines --seconds 10 --without tables"),
};
INSTANTIATE_TEST_SUITE_P(Cluster, PlantedBug, testing::ValuesIn(in_clusters), name_of_row);

// The oracle counts only nodes that have been undisturbed for a while, so these seeds have few faults besides crashes.
constexpr const char* failing =
    "--nodes 5 --seconds 40 --with crash --without tables --without ring --without partition --without pause "
    "--without slow --without full --without rot --without stop";
constexpr Planted against_availability[] = {
    BUG(ignore_empty_fallback, failing, "refused: "),
    BUG(overwrite_needs_read, failing, "refused: "),
    BUG(deny_unknown_key, failing, "unfounded: "),
    BUG(hide_degraded, failing, "unfounded: "),
    BUG(hide_read_errors, "--read-errors", "reports no problem"),
    BUG(keep_unreadable_blocks, "--read-errors --without rot", "has not recovered from read errors"),
};
INSTANTIATE_TEST_SUITE_P(Availability, PlantedBug, testing::ValuesIn(against_availability), name_of_row);

constexpr Planted in_groups[] = {
    BUG(expired_beats_touch, groups),  BUG(touch_told_unstored, groups), BUG(touch_makes_version, groups),
    BUG(list_misses_first, groups),    BUG(list_includes_end, groups),   BUG(skip_slices, groups),
    BUG(touch_needs_own_disk, groups),
};
INSTANTIATE_TEST_SUITE_P(Groups, PlantedBug, testing::ValuesIn(in_groups), name_of_row);

constexpr Planted in_serial_tables[] = {
    BUG(read_without_promise, serial),
    BUG(read_nothing_first, serial),
    BUG(forget_ids, serial),
};
INSTANTIATE_TEST_SUITE_P(Serial, PlantedBug, testing::ValuesIn(in_serial_tables), name_of_row);

INSTANTIATE_TEST_SUITE_P(Counters, PlantedBug, testing::Values(BUG(forget_ids, "--counters", "counter-")), name_of_row);

class PlantedAgainstAnInvariant : public testing::TestWithParam<Planted> {};

TEST_P(PlantedAgainstAnInvariant, StopsAtThatInvariant) {
    EXPECT_NE(first_catching_seed(GetParam(), false), 0u) << "none of " << seeds_max << " seeds stopped there";
}

constexpr Planted against_invariants[] = {
    BUG(reuse_counters, single, "version counter"),
    BUG(drop_tombstones, single, "higher sequence number"),
    BUG(two_on_one_node, cluster, "distinct nodes"),
    BUG(drop_dirty_marks, cluster, "a dirty mark is stored after"),
};
INSTANTIATE_TEST_SUITE_P(All, PlantedAgainstAnInvariant, testing::ValuesIn(against_invariants), name_of_row);

#undef BUG

/// The load of a simulated day rises for 200 seconds, and the cluster grows. Then a node goes down. The autoscalers
/// look again only when it has been down for so long that every node must know it.
std::string complaint_about_a_scale_down(Sabotage sabotage) {
    Plan plan = plan_of("--days 1 --nodes 3");
    plan.recipe.sabotage = sabotage;
    plan.without = fault_kinds();
    std::erase(plan.without, "ring");
    plan.verbose = std::getenv("ASHLAR_SIM_VERBOSE") != nullptr;
    Cluster autoscaled(plan);
    autoscaled.schedule_outage(1, Instant{seconds(220).us}, Instant{seconds(350).us});
    autoscaled.suspend_autoscalers(Instant{seconds(220).us}, Instant{seconds(270).us});
    return autoscaled.run().complaint.value_or("");
}

TEST(ScriptedAutoscaling, NoNodeLeavesWhileAnotherIsDown) {
    EXPECT_EQ(complaint_about_a_scale_down(Sabotage::none), "");
    EXPECT_NE(complaint_about_a_scale_down(Sabotage::shrink_while_down).find("n1 is down"), std::string::npos);
}

TEST(Simulator, TheSameSeedLeavesTheSameTrace) {
    for (const char* options : {single, "--nodes any", moving}) {
        const std::uint64_t trace = run(plan_of(options, 3002)).trace_hash;
        EXPECT_EQ(run(plan_of(options, 3002)).trace_hash, trace) << options;
        EXPECT_NE(run(plan_of(options, 3003)).trace_hash, trace) << options;
    }
}

TEST(Simulator, MovesUseBulkLoads) {
    std::uint64_t seed = 1;
    while (seed <= seeds_max && run(plan_of(moving, seed)).loads == 0) ++seed;
    EXPECT_LE(seed, seeds_max);
}

TEST(Simulator, EveryClusterHasTheFaultsThatAreAskedFor) {
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
        const Verdict verdict = run(plan_of("--nodes 3 --seconds 1 --with doubling --with blackout", seed));
        EXPECT_NE(verdict.swarm.find("doubling"), std::string::npos) << verdict.swarm;
        EXPECT_NE(verdict.swarm.find("blackout"), std::string::npos) << verdict.swarm;
    }
    EXPECT_TRUE(run(plan_of("--nodes 1 --with ring")).complaint);
}

}  // namespace
}  // namespace ashlar::sim
