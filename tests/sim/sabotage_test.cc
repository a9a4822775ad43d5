// The checker is proven by bugs planted on purpose: each must be caught, by a seed that is clean without it.
#include <gtest/gtest.h>

#include <cstdio>
#include <cstdlib>
#include <optional>

#include "verdict.h"

namespace ashlar::sim {
namespace {

struct Planted {
    Sabotage sabotage;
    const char* name;
    std::uint64_t first_seed;
};

class PlantedBug : public testing::TestWithParam<Planted> {};

/// A planted bug is let past the kernel's invariants, because it is meant to prove the simulator's own checkers.
Plan plan_with(std::uint64_t seed, Sabotage sabotage) {
    Plan plan;
    plan.seed = seed;
    plan.recipe.engine = "lsm";
    plan.recipe.sabotage = sabotage;
    plan.ignores_invariants = sabotage != Sabotage::none;
    // These change the course of every run, and a search for new seeds takes an hour.
    plan.without = {"saved_trees", "tree_lookups", "rebalance_rate", "patience"};
    return plan;
}

Verdict run(std::uint64_t seed, Sabotage sabotage) {
    return run(plan_with(seed, sabotage));
}

Verdict run_cluster(std::uint64_t seed, Sabotage sabotage) {
    Plan plan = plan_with(seed, sabotage);
    if (sabotage == Sabotage::forget_past_sums) plan.recipe.resolver = "crdt";
    plan.cluster = true;
    return run(plan);
}

TEST_P(PlantedBug, IsCaughtBySeedsThatAreCleanWithoutIt) {
    constexpr std::uint64_t seeds_max = 100;
    for (std::uint64_t seed = GetParam().first_seed; seed < GetParam().first_seed + seeds_max; ++seed) {
        if (!run(seed, GetParam().sabotage).complaint) continue;
        RecordProperty("seed", std::to_string(seed));
        Verdict honest = run(seed, Sabotage::none);
        EXPECT_FALSE(honest.complaint) << "seed " << seed << ": " << *honest.complaint;
        return;
    }
    FAIL() << seeds_max << " seeds did not notice";
}

INSTANTIATE_TEST_SUITE_P(All, PlantedBug,
                         testing::Values(Planted{Sabotage::acknowledge_before_sync, "acknowledge_before_sync", 1000},
                                         Planted{Sabotage::reuse_counters, "reuse_counters", 1000},
                                         Planted{Sabotage::last_writer_wins, "last_writer_wins", 1000},
                                         Planted{Sabotage::drop_tombstones, "drop_tombstones", 1000},
                                         Planted{Sabotage::forget_requests, "forget_requests", 1000}),
                         [](const auto& param) { return std::string(param.param.name); });

class PlantedInCluster : public testing::TestWithParam<Planted> {};

/// The recorded seed, if it still notices; else the first of a thousand, so that a change of the kernel does not break
/// the test of the checker. With ASHLAR_SIM_SEARCH set always the first of a thousand, to be recorded here.
std::optional<std::uint64_t> noticing_seed(const Planted& planted, Verdict (*run_one)(std::uint64_t, Sabotage)) {
    constexpr std::uint64_t seeds_max = 1000;
    bool search = std::getenv("ASHLAR_SIM_SEARCH") != nullptr;
    if (!search && run_one(planted.first_seed, planted.sabotage).complaint) return planted.first_seed;
    for (std::uint64_t seed = 1; seed <= seeds_max; ++seed) {
        if (!run_one(seed, planted.sabotage).complaint) continue;
        std::printf("%s: seed %llu notices\n", planted.name, static_cast<unsigned long long>(seed));
        return seed;
    }
    return std::nullopt;
}

TEST_P(PlantedInCluster, IsCaughtByASeedThatIsCleanWithoutIt) {
    auto seed = noticing_seed(GetParam(), run_cluster);
    ASSERT_TRUE(seed) << "a thousand seeds did not notice";
    Verdict honest = run_cluster(*seed, Sabotage::none);
    EXPECT_FALSE(honest.complaint) << "seed " << *seed << ": " << *honest.complaint;
}

INSTANTIATE_TEST_SUITE_P(All, PlantedInCluster,
                         testing::Values(Planted{Sabotage::acknowledge_before_sync, "acknowledge_before_sync", 1},
                                         Planted{Sabotage::reuse_counters, "reuse_counters", 1},
                                         Planted{Sabotage::last_writer_wins, "last_writer_wins", 1},
                                         Planted{Sabotage::drop_tombstones, "drop_tombstones", 1},
                                         Planted{Sabotage::forget_requests, "forget_requests", 8},
                                         Planted{Sabotage::forget_hint_early, "forget_hint_early", 21},
                                         Planted{Sabotage::vote_twice, "vote_twice", 14},
                                         Planted{Sabotage::forget_tombstones_early, "forget_tombstones_early", 7},
                                         Planted{Sabotage::skip_bucket, "skip_bucket", 7},
                                         Planted{Sabotage::hash_without_context, "hash_without_context", 7},
                                         Planted{Sabotage::make_twice, "make_twice", 98},
                                         Planted{Sabotage::trust_old_copy, "trust_old_copy", 93},
                                         Planted{Sabotage::answer_older_term, "answer_older_term", 34},
                                         Planted{Sabotage::switch_unproven, "switch_unproven", 13},
                                         Planted{Sabotage::skip_next_owner, "skip_next_owner", 23},
                                         Planted{Sabotage::release_early, "release_early", 126},
                                         Planted{Sabotage::drop_before_copied, "drop_before_copied", 106},
                                         Planted{Sabotage::trust_missing_data, "trust_missing_data", 476},
                                         Planted{Sabotage::count_next_early, "count_next_early", 126},
                                         Planted{Sabotage::purge_without_next, "purge_without_next", 7},
                                         Planted{Sabotage::two_on_one_node, "two_on_one_node", 1},
                                         Planted{Sabotage::fill_unsynced, "fill_unsynced", 1},
                                         Planted{Sabotage::prove_unequal, "prove_unequal", 13},
                                         Planted{Sabotage::forget_protocols, "forget_protocols", 55},
                                         Planted{Sabotage::wait_for_dead, "wait_for_dead", 7},
                                         Planted{Sabotage::deal_anew, "deal_anew", 12},
                                         Planted{Sabotage::lose_silently, "lose_silently", 1081},
                                         Planted{Sabotage::cancel_tables, "cancel_tables", 1},
                                         Planted{Sabotage::count_returned, "count_returned", 16},
                                         Planted{Sabotage::forget_actors_unproven, "forget_actors_unproven", 39},
                                         Planted{Sabotage::keep_old_lists, "keep_old_lists", 3},
                                         Planted{Sabotage::miss_rack, "miss_rack", 12},
                                         Planted{Sabotage::shift_halves, "shift_halves", 7},
                                         Planted{Sabotage::overwrite_unread, "overwrite_unread", 11},
                                         Planted{Sabotage::forget_past_sums, "forget_past_sums", 11},
                                         Planted{Sabotage::forget_request_records, "forget_request_records", 266},
                                         Planted{Sabotage::skip_first_write, "skip_first_write", 1},
                                         Planted{Sabotage::revive_by_old_mark, "revive_by_old_mark", 5},
                                         Planted{Sabotage::keep_withdrawn_accusation, "keep_withdrawn_accusation", 5},
                                         Planted{Sabotage::leave_out_member, "leave_out_member", 20},
                                         Planted{Sabotage::clear_in_other_ring, "clear_in_other_ring", 47},
                                         Planted{Sabotage::ignore_overflow, "ignore_overflow", 20}),
                         [](const auto& param) { return std::string(param.param.name); });

class PlantedInSavedTrees : public testing::TestWithParam<Planted> {};

Verdict run_with_saved_trees(std::uint64_t seed, Sabotage sabotage) {
    Plan plan = plan_with(seed, sabotage);
    plan.cluster = true;
    plan.without = {"patience"};
    return run(plan);
}

TEST_P(PlantedInSavedTrees, IsCaughtByASeedThatIsCleanWithoutIt) {
    const auto seed = noticing_seed(GetParam(), run_with_saved_trees);
    ASSERT_TRUE(seed) << "a thousand seeds did not notice";
    const Verdict honest = run_with_saved_trees(*seed, Sabotage::none);
    EXPECT_FALSE(honest.complaint) << "seed " << *seed << ": " << *honest.complaint;
}

INSTANTIATE_TEST_SUITE_P(All, PlantedInSavedTrees,
                         testing::Values(Planted{Sabotage::drop_dirty_marks, "drop_dirty_marks", 1},
                                         Planted{Sabotage::accept_torn_save, "accept_torn_save", 55},
                                         Planted{Sabotage::save_unsynced, "save_unsynced", 24}),
                         [](const auto& param) { return std::string(param.param.name); });

class PlantedWhereSizeFollowsLoad : public testing::TestWithParam<Planted> {};

Verdict run_scaling(std::uint64_t seed, Sabotage sabotage, bool in_days) {
    Plan plan = plan_with(seed, sabotage);
    plan.cluster = plan.scales = true;
    // A cluster must have grown before it can shrink, and a node be down just then.
    if (in_days) plan.days = 2;
    return run(plan);
}

TEST_P(PlantedWhereSizeFollowsLoad, IsCaughtByASeedThatIsCleanWithoutIt) {
    Verdict (*run_one)(std::uint64_t, Sabotage) = [](std::uint64_t seed, Sabotage sabotage) {
        return run_scaling(seed, sabotage, false);
    };
    if (GetParam().sabotage == Sabotage::shrink_while_down)
        run_one = [](std::uint64_t seed, Sabotage sabotage) { return run_scaling(seed, sabotage, true); };
    const auto seed = noticing_seed(GetParam(), run_one);
    ASSERT_TRUE(seed) << "a thousand seeds did not notice";
    const Verdict honest = run_one(*seed, Sabotage::none);
    EXPECT_FALSE(honest.complaint) << "seed " << *seed << ": " << *honest.complaint;
}

INSTANTIATE_TEST_SUITE_P(All, PlantedWhereSizeFollowsLoad,
                         testing::Values(Planted{Sabotage::hire_twice, "hire_twice", 46},
                                         Planted{Sabotage::shrink_while_down, "shrink_while_down", 5}),
                         [](const auto& param) { return std::string(param.param.name); });

class PlantedInRights : public testing::TestWithParam<Planted> {};

Verdict run_with_rights(std::uint64_t seed, Sabotage sabotage) {
    Plan plan = plan_with(seed, sabotage);
    plan.cluster = plan.rights = true;
    return run(plan);
}

TEST_P(PlantedInRights, IsCaughtByASeedThatIsCleanWithoutIt) {
    const auto seed = noticing_seed(GetParam(), run_with_rights);
    ASSERT_TRUE(seed) << "a thousand seeds did not notice";
    const Verdict honest = run_with_rights(*seed, Sabotage::none);
    EXPECT_FALSE(honest.complaint) << "seed " << *seed << ": " << *honest.complaint;
}

INSTANTIATE_TEST_SUITE_P(All, PlantedInRights,
                         testing::Values(Planted{Sabotage::keep_old_rights, "keep_old_rights", 1},
                                         Planted{Sabotage::inherit_rights, "inherit_rights", 4}),
                         [](const auto& param) { return std::string(param.param.name); });

class PlantedInMachines : public testing::TestWithParam<Planted> {};

Verdict run_with_machines(std::uint64_t seed, Sabotage sabotage) {
    Plan plan = plan_with(seed, sabotage);
    plan.cluster = plan.machines = true;
    return run(plan);
}

TEST_P(PlantedInMachines, IsCaughtByASeedThatIsCleanWithoutIt) {
    const auto seed = noticing_seed(GetParam(), run_with_machines);
    ASSERT_TRUE(seed) << "a thousand seeds did not notice";
    const Verdict honest = run_with_machines(*seed, Sabotage::none);
    EXPECT_FALSE(honest.complaint) << "seed " << *seed << ": " << *honest.complaint;
}

INSTANTIATE_TEST_SUITE_P(All, PlantedInMachines,
                         testing::Values(Planted{Sabotage::forget_machines, "forget_machines", 4},
                                         Planted{Sabotage::leave_one_of_machine, "leave_one_of_machine", 40}),
                         [](const auto& param) { return std::string(param.param.name); });

class PlantedInGroups : public testing::TestWithParam<Planted> {};

Verdict run_with_groups(std::uint64_t seed, Sabotage sabotage) {
    Plan plan = plan_with(seed, sabotage);
    plan.cluster = plan.groups = true;
    plan.nodes = 3;
    plan.length = seconds(12);
    return run(plan);
}

TEST_P(PlantedInGroups, IsCaughtByASeedThatIsCleanWithoutIt) {
    const auto seed = noticing_seed(GetParam(), run_with_groups);
    ASSERT_TRUE(seed) << "a thousand seeds did not notice";
    const Verdict honest = run_with_groups(*seed, Sabotage::none);
    EXPECT_FALSE(honest.complaint) << "seed " << *seed << ": " << *honest.complaint;
}

INSTANTIATE_TEST_SUITE_P(All, PlantedInGroups,
                         testing::Values(Planted{Sabotage::expired_beats_touch, "expired_beats_touch", 4},
                                         Planted{Sabotage::touch_told_unstored, "touch_told_unstored", 6},
                                         Planted{Sabotage::touch_makes_version, "touch_makes_version", 6},
                                         Planted{Sabotage::list_misses_first, "list_misses_first", 2},
                                         Planted{Sabotage::list_includes_end, "list_includes_end", 2},
                                         Planted{Sabotage::list_trusts_digest, "list_trusts_digest", 72},
                                         Planted{Sabotage::skip_slices, "skip_slices", 3},
                                         Planted{Sabotage::touch_needs_own_disk, "touch_needs_own_disk", 1}),
                         [](const auto& param) { return std::string(param.param.name); });

class PlantedInSerial : public testing::TestWithParam<Planted> {};

Verdict run_with_serial(std::uint64_t seed, Sabotage sabotage) {
    Plan plan = plan_with(seed, sabotage);
    plan.cluster = plan.serial = true;
    plan.without.emplace_back("wrong_clock");
    return run(plan);
}

TEST_P(PlantedInSerial, IsCaughtByASeedThatIsCleanWithoutIt) {
    const auto seed = noticing_seed(GetParam(), run_with_serial);
    ASSERT_TRUE(seed) << "a thousand seeds did not notice";
    const Verdict honest = run_with_serial(*seed, Sabotage::none);
    EXPECT_FALSE(honest.complaint) << "seed " << *seed << ": " << *honest.complaint;
}

INSTANTIATE_TEST_SUITE_P(All, PlantedInSerial,
                         testing::Values(Planted{Sabotage::acknowledge_before_sync, "acknowledge_before_sync", 2},
                                         Planted{Sabotage::forget_tombstones_early, "forget_tombstones_early", 10},
                                         Planted{Sabotage::forget_promises, "forget_promises", 7},
                                         Planted{Sabotage::read_without_promise, "read_without_promise", 2},
                                         Planted{Sabotage::answer_alone, "answer_alone", 16},
                                         Planted{Sabotage::read_nothing_first, "read_nothing_first", 1},
                                         Planted{Sabotage::show_minority, "show_minority", 84},
                                         Planted{Sabotage::forget_ids, "forget_ids", 1},
                                         Planted{Sabotage::forget_refusal, "forget_refusal", 26},
                                         Planted{Sabotage::skip_expiry, "skip_expiry", 57},
                                         Planted{Sabotage::not_yet_is_no, "not_yet_is_no", 1}),
                         [](const auto& param) { return std::string(param.param.name); });

TEST(Simulator, AnIncrementThatIsAppliedTwiceIsNoticed) {
    Plan plan;
    plan.recipe.engine = "lsm";
    plan.recipe.sabotage = Sabotage::forget_ids;
    plan.cluster = plan.serial = plan.counters = true;
    for (plan.seed = 1; plan.seed <= 20; ++plan.seed)
        if (run(plan).complaint.value_or("").find("counter-") != std::string::npos) return;
    FAIL() << "20 seeds did not notice";
}

Verdict run_with_counters(std::uint64_t seed, Sabotage sabotage) {
    Plan plan = plan_with(seed, sabotage);
    plan.cluster = plan.serial = plan.counters = true;
    return run(plan);
}

TEST(Simulator, AHistoryThatIsJoinedAtTheWrongMarkerIsNoticed) {
    const auto seed = noticing_seed(Planted{Sabotage::reuse_marker, "reuse_marker", 17}, run_with_counters);
    ASSERT_TRUE(seed) << "a thousand seeds did not notice";
    EXPECT_FALSE(run_with_counters(*seed, Sabotage::none).complaint) << "seed " << *seed;
}

class PlantedWithWrongClocks : public testing::TestWithParam<Planted> {};

Verdict run_with_wrong_clocks(std::uint64_t seed, Sabotage sabotage) {
    Plan plan = plan_with(seed, sabotage);
    plan.cluster = plan.serial = true;
    return run(plan);
}

TEST_P(PlantedWithWrongClocks, IsCaughtByASeedThatIsCleanWithoutIt) {
    const auto seed = noticing_seed(GetParam(), run_with_wrong_clocks);
    ASSERT_TRUE(seed) << "a thousand seeds did not notice";
    const Verdict honest = run_with_wrong_clocks(*seed, Sabotage::none);
    EXPECT_FALSE(honest.complaint) << "seed " << *seed << ": " << *honest.complaint;
}

INSTANTIATE_TEST_SUITE_P(All, PlantedWithWrongClocks,
                         testing::Values(Planted{Sabotage::trust_purge_time, "trust_purge_time", 6},
                                         Planted{Sabotage::clock_stays_ahead, "clock_stays_ahead", 13},
                                         Planted{Sabotage::forget_distant_ids, "forget_distant_ids", 17},
                                         Planted{Sabotage::one_mark_for_ids, "one_mark_for_ids", 80}),
                         [](const auto& param) { return std::string(param.param.name); });

struct Stopped {
    Planted planted;
    const char* mode;  ///< "single", "cluster" or "serial"
    const char* invariant;
};

class PlantedAgainstAnInvariant : public testing::TestWithParam<Stopped> {};

TEST_P(PlantedAgainstAnInvariant, StopsAtThatInvariant) {
    const auto& [planted, mode, invariant] = GetParam();
    Plan plan = plan_with(planted.first_seed, planted.sabotage);
    plan.ignores_invariants = false;
    plan.cluster = View(mode) != "single";
    plan.serial = View(mode) == "serial";
    if (plan.serial) plan.without.emplace_back("wrong_clock");
    if (View(mode) == "saved") plan.without.clear();
    for (; plan.seed < planted.first_seed + 100; ++plan.seed) {
        const std::string complaint = run(plan).complaint.value_or("");
        if (complaint.starts_with("invariant violated: ") && complaint.find(invariant) != std::string::npos) return;
    }
    FAIL() << "a hundred seeds did not stop at the invariant";
}

INSTANTIATE_TEST_SUITE_P(
    All, PlantedAgainstAnInvariant,
    testing::Values(Stopped{{Sabotage::reuse_counters, "reuse_counters", 1000}, "single", "version counter"},
                    Stopped{{Sabotage::drop_tombstones, "drop_tombstones", 1000}, "single", "higher sequence number"},
                    Stopped{{Sabotage::two_on_one_node, "two_on_one_node", 1}, "cluster", "distinct nodes"},
                    Stopped{{Sabotage::forget_promises, "forget_promises", 7}, "serial", "lease on serial ballots"},
                    Stopped{{Sabotage::skip_expiry, "skip_expiry", 57}, "serial", "higher sequence number"},
                    Stopped{{Sabotage::trust_earlier_owners, "trust_earlier_owners", 1}, "serial", "higher epoch"},
                    Stopped{{Sabotage::forget_purge, "forget_purge", 6}, "serial", "higher epoch"},
                    Stopped{{Sabotage::skip_bucket, "skip_bucket", 1}, "cluster", "every stored value counts"},
                    Stopped{{Sabotage::hash_without_context, "hash_without_context", 7}, "cluster",
                            "whole entry of its resolver"},
                    Stopped{{Sabotage::drop_dirty_marks, "drop_dirty_marks", 1}, "saved",
                            "a dirty mark is stored after"},
                    Stopped{{Sabotage::keep_old_lists, "keep_old_lists", 3}, "cluster", "a member of its ring"},
                    Stopped{{Sabotage::forget_protocols, "forget_protocols", 55}, "cluster", "recorded protocol"}),
    [](const auto& param) { return std::string(param.param.planted.name); });

TEST(Simulator, TheSameSeedOfAClusterLeavesTheSameTrace) {
    EXPECT_EQ(run_cluster(3002, Sabotage::none).trace_hash, run_cluster(3002, Sabotage::none).trace_hash);
    EXPECT_NE(run_cluster(3002, Sabotage::none).trace_hash, run_cluster(3003, Sabotage::none).trace_hash);
}

TEST(Simulator, TheSameSeedLeavesTheSameTrace) {
    for (std::uint64_t seed : {1001u, 1002u, 1003u}) {
        EXPECT_EQ(run(seed, Sabotage::none).trace_hash, run(seed, Sabotage::none).trace_hash);
    }
    EXPECT_NE(run(1001, Sabotage::none).trace_hash, run(1002, Sabotage::none).trace_hash);
}

}  // namespace
}  // namespace ashlar::sim
