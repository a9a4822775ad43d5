// Tests how a mirror decides what is safe to copy, partly in a simulation of two clusters under faults
// (mirror_model.h). ASHLAR_MIRROR_SEEDS sets the number of seeds.
#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <cstdlib>

#include "kit/context.h"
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
    for (const char* name : {"accepted loss",
                             "copied back",
                             "emptied target",
                             "lost removal",
                             "lost target node",
                             "promotion",
                             "recovery",
                             "recovery point",
                             "reverted target",
                             "silent loss",
                             "stop",
                             "takeover",
                             "wrong clock",
                             "dead upstream mirror",
                             "promoted source",
                             "recovery point of a chain",
                             "purged tombstone",
                             "chosen return",
                             "resumed plan",
                             "skipped key"})
        EXPECT_GT(events[name], 10) << name;
}

TEST(MirrorModel, AFailbackRescuesEveryUnmirroredChangeAndBringsNoRemovedKeyBack) {
    std::map<std::string, int> events;
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        World world(seed, Bug::none);
        EXPECT_EQ(world.run_failback(), "") << "seed " << seed;
        for (const auto& [name, count] : world.events) events[name] += count;
    }
    for (const char* name : {"conflict in a failback", "purged removal", "purged removal of a value with a TTL",
                             "unreadable promotion record", "promotion without a note"})
        EXPECT_GT(events[name], 10) << name;
}

TEST(MirrorModel, TheSimulationDetectsEachInjectedBug) {
    for (const Bug bug :
         {Bug::ignores_leases, Bug::ignores_promotions, Bug::is_always_caught_up, Bug::hides_recoveries,
          Bug::invents_tombstones, Bug::hides_clocks, Bug::hides_lost_nodes, Bug::hides_connections,
          Bug::hides_upstream, Bug::saves_nothing, Bug::hides_source_tombstones, Bug::backdates_removals}) {
        std::uint64_t seed = 1;
        while (seed <= 1000 && World(seed, bug).run().empty()) ++seed;
        EXPECT_LE(seed, 1000u) << "bug " << static_cast<int>(bug);
    }
    // Without the target's tombstones a mirror stops anyway, but a failback cannot rescue the lost removals.
    std::uint64_t seed = 1;
    while (seed <= 100 && World(seed, Bug::hides_removals).run_failback().empty()) ++seed;
    EXPECT_LE(seed, 100u);
}

Result<std::vector<Record>> records_in(const std::string& text) {
    Entry entry;
    entry.key = "t/1/1";
    entry.values.emplace_back().value = text;
    return parse_records({entry});
}

TEST(MirrorRecord, KeepsEveryStoredMemberAndOmitsThoseWithoutAValue) {
    const std::string text =
        R"({"schema":1,"table":"t","share":"1/1","source":"a","target":"b","upstream":["c"],"holder":"d","lease_ms":2,
        "synced_us":3,"term":4,"forced":true,"generation":5,"sequence":6,"stop":"e","stop_id":"f","stop_lost_data":true,
        "stop_lost_keys":7,"started_us":8,"lag_us":9,"incomplete":true,"needs_copy":true,"has_expiries":true,
        "may_replace":true,"lost_nodes":10,"source_synced_us":11,"forked":true,"settling":true,"repairing":true,
        "upstream_term":12,"upstream_lag_us":13,"upstream_unknown":true,"closed_term":0,"stop_offers_merge":true,
        "stop_kinds":[14,15],"stop_recoveries":16,"fork":[17,18,19],"fork_lossless":true,"fork_failback":true,
        "fork_replaced":true,"other_settings":"g","recoveries":20,"position":"aA=="})";
    const auto records = records_in(text);
    ASSERT_TRUE(records);
    EXPECT_EQ(boost::json::parse(records->front().text()), boost::json::parse(text));
    for (const char* name : {"upstream_term", "closed_term", "recoveries", "fork", "fork_lossless", "position"})
        EXPECT_FALSE(boost::json::parse(Record().text()).as_object().contains(name)) << name;
}

TEST(MirrorRecord, LimitsNumbersAndRejectsMembersOfAnotherType) {
    const std::string head = R"({"schema":1,"table":"t","share":"1/1","upstream":[],)";
    const auto records = records_in(head + R"("term":9000000000,"lag_us":-1,"synced_us":9000000000000000000})");
    ASSERT_TRUE(records);
    EXPECT_EQ(records->front().term, INT32_MAX);
    EXPECT_EQ(records->front().progress.lag_us, 0);
    EXPECT_EQ(records->front().progress.synced_us, end_of_time_us);
    EXPECT_TRUE(records->front().progress.has_expiries) << "version 0.11.0 did not record this";
    for (const char* tail : {R"("forced":1})", R"("term":"1"})", R"("fork":[1,2]})"})
        EXPECT_FALSE(records_in(head + tail)) << tail;
}

Entry entry_with(const std::string& value, std::int64_t written_s, const char* kind = "") {
    Entry out;
    thrift::VersionValue& version = out.values.emplace_back();
    version.value = value;
    version.written_us = written_s * 1'000'000;
    version.kind = kind;
    return out;
}

Entry removed_at(std::int64_t removed_s) {
    Entry out;
    out.context = model::context_with(1);
    out.removed_us = removed_s * 1'000'000;
    return out;
}

const Entry no_trace;
/// The recovery point is at 100 s, and the source's clock shows 200 s.
const Baseline mirrored{100'000'000, {}, true, false, false, false, 200'000'000};
/// The recovery point was at 100 s, the promotion at 110 s, and the reverse mirror began at 150 s.
const Baseline failback{110'000'000, Fork{110'000'000, 100'000'000, 150'000'000}, true, true, false, false,
                        200'000'000};

std::string kind_of(const Baseline& baseline, const Entry& source, const Entry& target) {
    return name_of(difference_of(source, target, baseline).kind);
}

TEST(MirrorDifference, DistinguishesDataLossAtTheSourceFromNewWrites) {
    const Entry copy = entry_with("a", 50);
    EXPECT_EQ(kind_of(mirrored, no_trace, copy), "missing");
    EXPECT_EQ(kind_of(mirrored, removed_at(150), copy), "removed");
    EXPECT_EQ(kind_of(mirrored, removed_at(40), copy), "lost-write");
    EXPECT_EQ(kind_of(mirrored, entry_with("b", 40), copy), "lost-write");
    EXPECT_EQ(kind_of(mirrored, entry_with("b", 60), copy), "changed");
    EXPECT_EQ(kind_of(mirrored, entry_with("b", 150), copy), "changed");
    EXPECT_EQ(kind_of(mirrored, entry_with("b", 150), removed_at(50)), "new");
    EXPECT_EQ(kind_of(mirrored, entry_with("b", 40), removed_at(50)), "lost-removal");
    EXPECT_EQ(kind_of(mirrored, entry_with("b", 40), no_trace), "surplus");
    EXPECT_EQ(kind_of(mirrored, entry_with("1", 150, "counter"), entry_with("70", 50, "counter")), "undecidable");
    EXPECT_EQ(kind_of(mirrored, entry_with("71", 150, "counter"), entry_with("70", 50, "counter")), "changed");

    Entry expiring = copy;
    expiring.values.front().__set_expires_us(210'000'000);
    EXPECT_FALSE(difference_of(no_trace, expiring, mirrored).overwrites);
}

TEST(MirrorDifference, AnOldValueWithATtlIsNewOnlyIfTheCopyCannotHaveRemovedIt) {
    Entry session = entry_with("a", 40);
    session.values.front().__set_expires_us(900'000'000);
    EXPECT_EQ(kind_of(mirrored, session, no_trace), "surplus");
    EXPECT_EQ(kind_of(failback, session, no_trace), "surplus");
    EXPECT_EQ(kind_of(failback, session, removed_at(101)), "lost-removal");
    EXPECT_EQ(kind_of(failback, session, removed_at(30)), "new") << "the promoted table has extended the TTL";
    EXPECT_EQ(kind_of(mirrored, session, removed_at(50)), "undecidable") << "either a lost removal, or a touch";
}

TEST(MirrorDifference, AFailbackAssumesAPurgedTombstoneOnlyIfNoNodeIsGoneAndThereWasTimeForIt) {
    Baseline without_a_node = failback, early = failback;
    without_a_node.is_source_complete = false;
    early.source_clock_us = 160'000'000;
    for (const Baseline& baseline : {without_a_node, early}) {
        EXPECT_EQ(kind_of(baseline, no_trace, entry_with("copied", 99)), "missing");
        EXPECT_EQ(kind_of(baseline, removed_at(120), entry_with("copied", 99)), "removed");
    }
}

TEST(MirrorDifference, AFailbackReportsConflictsOnlyForWritesThatMayNotHaveBeenMirrored) {
    EXPECT_EQ(kind_of(failback, entry_with("new", 120), entry_with("copied", 99)), "changed");
    EXPECT_EQ(kind_of(failback, entry_with("newer", 170), entry_with("new", 160)), "changed");
    EXPECT_EQ(kind_of(failback, entry_with("new", 120), entry_with("paid", 101)), "conflict");
    EXPECT_EQ(kind_of(failback, entry_with("new", 120), removed_at(101)), "conflict");
    EXPECT_EQ(kind_of(failback, removed_at(120), entry_with("paid", 101)), "conflict");
    EXPECT_EQ(kind_of(failback, entry_with("copied late", 105), entry_with("paid", 101)), "lost-write");
    EXPECT_EQ(kind_of(failback, no_trace, entry_with("paid", 101)), "lost-write");
    EXPECT_EQ(kind_of(failback, entry_with("copied", 95), removed_at(101)), "lost-removal");
    EXPECT_EQ(kind_of(failback, removed_at(120), entry_with("copied", 99)), "removed");
    EXPECT_EQ(kind_of(failback, no_trace, entry_with("copied", 99)), "removed");
    EXPECT_EQ(kind_of(failback, entry_with("copied", 95), entry_with("rolled back", 20)), "undecidable");
    EXPECT_EQ(kind_of(failback, entry_with("[1]", 95, "set"), entry_with("[1,2]", 90, "set")), "changed");
    EXPECT_EQ(kind_of(failback, entry_with("[1,2]", 95, "set"), entry_with("[1]", 90, "set")), "undecidable");
}

TEST(MirrorDifference, EveryDifferenceFromABackupIsAChangeOfTheTable) {
    EXPECT_EQ(kind_of({}, no_trace, entry_with("a", 50)), "removed");
    EXPECT_EQ(kind_of({}, entry_with("a", 40), no_trace), "new");
    EXPECT_EQ(kind_of({}, entry_with("1", 40, "counter"), entry_with("70", 50, "counter")), "changed");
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
    for (const char* kind : {"counter", "set", "map"}) {
        const Entry copy = crdt_with(kind, "7", 50);
        EXPECT_EQ(kind_of(mirrored, crdt_with(kind, "5", 40), copy), "lost-write");
        EXPECT_EQ(kind_of(mirrored, crdt_with(kind, "5", 40, {{9, 6}}), copy), "undecidable");
        EXPECT_EQ(kind_of(mirrored, crdt_with(kind, "9", 40, {{2, 1}, {9, 5}}), copy), "undecidable");
        EXPECT_EQ(kind_of(mirrored, crdt_with(kind, "5", 40), entry_with("7", 50)), "undecidable");
    }
}

TEST(MirrorDifference, AFailbackDoesNotTrustTheWriteTimeOfACrdtWithSeveralWriters) {
    const Entry counter = crdt_with("counter", "7", 90, {{2, 1}, {9, 5}});
    const Entry set = crdt_with("set", R"(["a","b"])", 90, {{2, 1}, {9, 5}});
    EXPECT_EQ(kind_of(failback, crdt_with("counter", "8", 120), counter), "undecidable");
    EXPECT_EQ(kind_of(failback, crdt_with("set", R"(["a","c"])", 120), set), "undecidable");
    EXPECT_EQ(kind_of(failback, crdt_with("set", R"(["a","b","c"])", 120), set), "changed");
    Baseline switchover = failback;
    switchover.fork->is_lossless = true;
    EXPECT_EQ(kind_of(switchover, crdt_with("counter", "8", 120), counter), "changed");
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
    EXPECT_EQ(kind_of(mirrored, brief, touched), "lost-write");
    EXPECT_EQ(kind_of(mirrored, removed_at(40), touched), "lost-write");
    EXPECT_FALSE(difference_of(touched, brief, mirrored).overwrites);
}

TEST(MirrorAudit, AcceptingADataLossPermitsLaterWritesAndRemovalsButNotAFurtherLoss) {
    const auto with = [](std::initializer_list<std::pair<Kind, int>> counts) {
        Findings out;
        for (const auto& [kind, count] : counts) out.counts[static_cast<std::size_t>(kind)] = count;
        return out;
    };
    const auto told = with({{Kind::missing, 5}, {Kind::lost_write, 1}}).counts;
    EXPECT_FALSE(with({{Kind::missing, 5}, {Kind::changed, 499}, {Kind::removed, 499}}).exceed(told));
    EXPECT_FALSE(with({{Kind::missing, 400}, {Kind::removed, 20}}).exceed(told));
    EXPECT_TRUE(with({{Kind::missing, 6}}).exceed(told));
    EXPECT_TRUE(with({{Kind::lost_write, 1}, {Kind::lost_removal, 1}}).exceed(told));
}

}  // namespace
}  // namespace ashlar::cli::mirror
