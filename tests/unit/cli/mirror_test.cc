// Tests how a mirror decides what is safe to copy, partly in a simulation of two clusters under faults
// (mirror_model.h). ASHLAR_MIRROR_SEEDS sets the number of seeds.
#include <gtest/gtest.h>

#include <cstdlib>

#include "kit/context.h"
#include "mirror/audit.h"
#include "mirror/crdts.h"
#include "mirror_model_ports.h"

namespace ashlar::cli::mirror {
namespace {

using model::Bug, model::World;

TEST(MirrorModel, NeverOverwritesTheOnlyCopyOfLostDataAndReportsACorrectRecoveryPoint) {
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
          "recovery point", "reverted target", "silent loss", "stop", "takeover", "wrong clock", "dead upstream mirror",
          "promoted source", "recovery point of a chain"})
        EXPECT_GT(events[name], 10) << name;
}

TEST(MirrorModel, TheSimulationDetectsEachInjectedBug) {
    for (const Bug bug : {Bug::ignores_leases, Bug::ignores_promotions, Bug::is_always_caught_up, Bug::hides_recoveries,
                          Bug::invents_tombstones, Bug::hides_clocks, Bug::hides_lost_nodes, Bug::hides_connections,
                          Bug::hides_removals, Bug::hides_upstream}) {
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

TEST(MirrorDifference, DistinguishesDataLossAtTheSourceFromNewWrites) {
    const Baseline until_100_s{200'000'000, 0, 100'000'000};
    const auto judge = [&](const Entry& source, const Entry& target) {
        return difference_of(source, target, until_100_s);
    };
    Entry unknown, removed, expiring = entry_with("a", 50);
    unknown.context = model::context_of_nothing();
    removed.context = model::context_with(1);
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

TEST(MirrorDifference, AFailbackReportsConflictsOnlyForWritesThatMayNotHaveBeenMirrored) {
    // The recovery point was at 100 s, the promotion at 110 s, and the reverse mirror began at 150 s.
    const Baseline failback{200'000'000, 0, 150'000'000, Fork{110'000'000, 100'000'000, 150'000'000}};
    const auto judge = [&](const Entry& source, const Entry& target) {
        return difference_of(source, target, failback);
    };
    Entry removed;
    removed.context = model::context_with(1);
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

/// Returns a CRDT entry that was written at `written_s` by operation 5 of node 9. `last` is the entry's vector clock,
/// which maps each node to its last operation.
Entry crdt_with(const char* kind, const std::string& value, std::int64_t written_s,
                const std::map<std::uint64_t, std::uint64_t>& last = {{9, 5}}) {
    Entry out = entry_with(value, written_s);
    out.values.front().__set_kind(kind);
    out.values.front().dot = "0000000000000009:1:5";
    kit::CausalContext seen;
    for (const auto& [node, counter] : last) seen.raise({NodeId{node}, 1, 0}, counter);
    out.context = '\3' + std::string(16, '\0') + seen.encoded() + std::string(8, '\0');
    return out;
}

TEST(MirrorDifference, AnOlderCrdtIsReportedAsRolledBackOnlyIfItsTimestampDatesItsLastOperation) {
    const Baseline until_100_s{200'000'000, 0, 100'000'000};
    for (const char* kind : {"counter", "set", "map"}) {
        const Entry copy = crdt_with(kind, "7", 50);
        EXPECT_EQ(difference_of(crdt_with(kind, "5", 40), copy, until_100_s), Difference::older);
        EXPECT_EQ(difference_of(crdt_with(kind, "5", 40, {{9, 6}}), copy, until_100_s), Difference::shrunk);
        EXPECT_EQ(difference_of(crdt_with(kind, "9", 40, {{2, 1}, {9, 5}}), copy, until_100_s), Difference::shrunk);
        EXPECT_EQ(difference_of(crdt_with(kind, "5", 40), entry_with("7", 50), until_100_s), Difference::shrunk);
    }
}

TEST(MirrorDifference, AFailbackDoesNotTrustTheWriteTimeOfACrdtWithSeveralWriters) {
    Baseline failback{200'000'000, 0, 150'000'000, Fork{110'000'000, 100'000'000, 150'000'000}};
    const Entry counter = crdt_with("counter", "7", 90, {{2, 1}, {9, 5}});
    const Entry set = crdt_with("set", R"(["a","b"])", 90, {{2, 1}, {9, 5}});
    EXPECT_EQ(difference_of(crdt_with("counter", "8", 120), counter, failback), Difference::contested);
    EXPECT_EQ(difference_of(crdt_with("set", R"(["a","c"])", 120), set, failback), Difference::contested);
    EXPECT_EQ(difference_of(crdt_with("set", R"(["a","b","c"])", 120), set, failback), Difference::harmless);
    failback.fork->is_lossless = true;
    EXPECT_EQ(difference_of(crdt_with("counter", "8", 120), counter, failback), Difference::harmless);
}

TEST(MirrorCrdts, ComparingTwoMapsYieldsOnlyTheMissingFieldsAndElements) {
    const Entry whole = crdt_with(
        "map",
        R"({"counters":{"m":1,"n":2},"maps":{"in":{"sets":{"s":["a",{"base64":"/w=="}]}}},"registers":{"r":"x"}})", 0);
    const auto gap =
        gap_between(crdt_with("map", R"({"counters":{"n":3},"maps":{"in":{"sets":{"s":["a","z"]}}}})", 0), whole);
    ASSERT_TRUE(gap);
    EXPECT_EQ(gap->missing,
              R"({"counters":{"m":1},"maps":{"in":{"sets":{"s":[{"base64":"/w=="}]}}},"registers":{"r":"x"}})");
    EXPECT_TRUE(gap->has_other_values);
    EXPECT_TRUE(gap_between(whole, whole).value().is_empty());
    EXPECT_FALSE(gap_between(crdt_with("set", "[]", 0), whole));
    EXPECT_FALSE(gap_between(crdt_with("map", "[]", 0), whole));
}

TEST(MirrorDifference, ALostTtlExtensionCountsAsARollbackOfTheValue) {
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

TEST(MirrorAudit, AcceptingADataLossPermitsLaterWritesButNotAFurtherLoss) {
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
