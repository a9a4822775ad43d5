// Which gossip entries a node accepts, and how it treats nodes with incompatible plugins or protocols.
#include "member/compatibility.h"

#include <gtest/gtest.h>

#include "gossip_cluster.h"
#include "kit/entry.h"
#include "kit/text.h"
#include "member/roster.h"
#include "wire/codec.h"

namespace ashlar::test {
namespace {

TEST(CompatibilityCheck, ADifferenceIsDescribedWithTheValuesOfBothNodes) {
    wire::RosterEntry ours = GossipCluster::entry(1), theirs = GossipCluster::entry(2);
    EXPECT_EQ(member::difference(ours, theirs), "");
    theirs.parts = "partitioner hash_ring 1.0.0; replicator simple 1.0.0";
    ours.formats = {{kit::resolver_tag("crdt"), 1}};
    theirs.formats = {{kit::resolver_tag("crdt"), 2}};
    EXPECT_EQ(member::difference(ours, theirs, {"crdt"}),
              "partitioner is equal_partitions 1.0.0 on this node and hash_ring 1.0.0 on the other; "
              "the format of conflict_resolver crdt is 1 on this node and 2 on the other");
    ours = GossipCluster::entry(1);
    theirs = GossipCluster::entry(2);
    theirs.protocol_min = wire::protocol_max + 1;
    theirs.protocol_max = wire::protocol_max + 2;
    EXPECT_EQ(member::difference(ours, theirs),
              kit::text("protocol is ", int{wire::protocol_min}, " to ", int{wire::protocol_max}, " on this node and ",
                        wire::protocol_max + 1, " to ", wire::protocol_max + 2,
                        " on the other. Upgrade this node first, by at most two releases at a time"));
    theirs.protocol_min = 1;
    theirs.protocol_max = 4;
    EXPECT_EQ(member::difference(ours, theirs),
              kit::text("protocol is 17 to ", int{wire::protocol_max},
                        " on this node and 1 to 4 on the other. That node runs a release before 0.4.0: upgrade all ",
                        "such nodes to 0.6.0 first, then to 0.16.0, and then to this release"));
    theirs.protocol_min = 6;
    theirs.protocol_max = 16;
    EXPECT_TRUE(member::difference(ours, theirs).ends_with("to 0.16.0 first, and then to this release")) << "0.14.0";
    theirs.protocol_max = 17;
    EXPECT_EQ(member::difference(ours, theirs), "") << "0.15.0";
}

TEST(CompatibilityCheck, ANodeThatIsTooOldIsRejectedByNameAndLearnsOfTheMismatch) {
    GossipCluster cluster(3);
    cluster.seeds = {"n1:7"};
    cluster.add_node(1);
    wire::RosterEntry old = GossipCluster::entry(2);
    old.protocol_min = 6;
    old.protocol_max = 14;
    cluster.add_node(old);
    cluster.run(seconds(5));
    EXPECT_EQ(cluster.at(1).members.entry(NodeId{2}), nullptr);
    EXPECT_TRUE(cluster.at(1).members.refused()[NodeId{2}].ends_with("to 0.16.0 first, and then to this release"));
    // The old node does not know the new one, so only a response can have told it.
    EXPECT_NE(cluster.at(2).members.newest_refusal().find("Upgrade this node first"), std::string::npos);
}

TEST(CompatibilityCheck, IgnoresUnusedPluginsAndVersionsThatShareADataFormat) {
    const wire::LoadedFormat usual{kit::resolver_tag("a"), 1};
    wire::RosterEntry ours = GossipCluster::entry(1), theirs = GossipCluster::entry(2);
    const auto differ = [&](const member::Resolvers& used) {
        const std::string there = member::difference(ours, theirs, used);
        EXPECT_EQ(there.empty(), member::difference(theirs, ours, used).empty()) << "both judge alike";
        return there;
    };
    for (const Epoch epoch : {Epoch{0}, Epoch{3}}) {
        ours.epoch = theirs.epoch = epoch;
        ours.parts = GossipCluster::entry(1).parts + "; conflict_resolver a 1.0.0";
        theirs.parts = ours.parts + "; conflict_resolver mine 1.0.0";
        ours.formats = {usual};
        theirs.formats = {usual, {kit::resolver_tag("mine"), 1}};
        EXPECT_EQ(differ({"a"}), "") << "one more, which no table uses";
        ours.formats = {usual, {kit::resolver_tag("mine"), 2}};
        EXPECT_EQ(differ({"a"}), "") << "another format, which no table uses";
        EXPECT_EQ(differ({"a", "mine"}), "the format of conflict_resolver mine is 2 on this node and 1 on the other");
        ours.formats = theirs.formats;
        ours.parts = "partitioner equal_partitions 1.4.0; replicator simple 1.1.0; conflict_resolver mine 2.0.0";
        EXPECT_EQ(differ({"a", "mine"}), "") << "other versions of the same formats";
        ours.parts = "partitioner equal_partitions 2.0.0; replicator simple 1.0.0";
        EXPECT_EQ(differ({}),
                  "partitioner is equal_partitions 2.0.0 on this node and equal_partitions 1.0.0 on the other")
            << "every cluster uses its partitioner";
    }
}

TEST(CompatibilityCheck, ANodeThatLacksAResolverCannotFormAClusterButCanStayAMember) {
    wire::RosterEntry ours = GossipCluster::entry(1), theirs = GossipCluster::entry(2);
    ours.formats = {{kit::resolver_tag("mine"), 1}};
    EXPECT_EQ(member::difference(ours, theirs, {"mine"}), "") << "an older version does not say";
    EXPECT_FALSE(member::lacks_resolver(theirs, "mine"));
    theirs.formats = {{kit::resolver_tag("another"), 1}};
    EXPECT_EQ(member::difference(ours, theirs, {"mine"}),
              "the format of conflict_resolver mine is 1 on this node and none on the other");
    ours.epoch = theirs.epoch = Epoch{3};
    EXPECT_EQ(member::difference(ours, theirs, {"mine"}), "") << "it serves the other tables";
    EXPECT_TRUE(member::lacks_resolver(theirs, "mine"));
}

/// A restarted node of 0.16.0 first gossips in protocol 6, which cannot carry the formats of its conflict resolvers.
TEST(CompatibilityCheck, TheResolverFormatsOfARestartedNodeAreUnknownUntilItReportsThem) {
    member::Roster roster(GossipCluster::entry(1), seconds(1));
    wire::RosterEntry said = GossipCluster::entry(2);
    said.formats = {{kit::resolver_tag("old"), 1}};
    roster.merge(said, member::Source::own, Instant{100});
    said.formats.clear();
    ++said.heartbeat;
    roster.merge(said, member::Source::own, Instant{200});
    EXPECT_EQ(roster.find(NodeId{2})->entry().formats.size(), 1u) << "the same process";
    ++said.incarnation;
    roster.merge(said, member::Source::own, Instant{300});
    EXPECT_TRUE(roster.find(NodeId{2})->entry().formats.empty());
    EXPECT_FALSE(member::lacks_resolver(roster.find(NodeId{2})->entry(), "new"));
}

TEST(CompatibilityCheck, ADifferentMajorVersionOfTheReplicatorIsIncompatibleEvenForMembers) {
    wire::RosterEntry ours = GossipCluster::entry(1), theirs = GossipCluster::entry(2);
    ours.epoch = theirs.epoch = Epoch{3};
    theirs.parts = "partitioner equal_partitions 1.0.0; replicator simple 2.0.0";
    EXPECT_EQ(member::difference(ours, theirs),
              "replicator is simple 1.0.0 on this node and simple 2.0.0 on the other");
}

TEST(CompatibilityCheck, DifferentPluginSettingsAreIncompatibleOnlyForJoiningNodes) {
    wire::RosterEntry ours = GossipCluster::entry(1), theirs = GossipCluster::entry(2);
    ours.epoch = theirs.epoch = Epoch{3};
    ours.settings = "partitioner.mine.cuts 128; partitioner.mine.salt 7";
    theirs.settings = "partitioner.mine.cuts 1024; partitioner.mine.salt 7";
    EXPECT_EQ(member::difference(ours, theirs), "") << "members work together as before";
    theirs.epoch = Epoch{};
    EXPECT_EQ(member::difference(ours, theirs), "partitioner.mine.cuts is 128 on this node and 1024 on the other");
    EXPECT_EQ(member::difference(theirs, ours), "partitioner.mine.cuts is 1024 on this node and 128 on the other");
    theirs.settings.clear();
    EXPECT_EQ(member::difference(ours, theirs), "") << "an older version does not say";
}

TEST(CompatibilityCheck, ADifferentReplicatorIsIncompatibleOnlyForJoiningNodes) {
    wire::RosterEntry ours = GossipCluster::entry(1), theirs = GossipCluster::entry(2);
    ours.epoch = theirs.epoch = Epoch{3};
    theirs.parts = "partitioner equal_partitions 1.0.0; replicator datacentre_aware 1.0.0";
    EXPECT_EQ(member::difference(ours, theirs), "") << "one of them has not heard of the latest plan";
    theirs.epoch = Epoch{};
    EXPECT_EQ(member::difference(ours, theirs),
              "replicator is simple 1.0.0 on this node and datacentre_aware 1.0.0 on the other");
    member::leave_out_replicator(ours, "simple");
    EXPECT_EQ(member::difference(ours, theirs), "") << "a plan has chosen it: who joins learns which one it is";
    EXPECT_EQ(member::difference(theirs, ours), "");
    EXPECT_EQ(member::without_replicator("partitioner a 1; replicator b 1; failure_detector c 1"),
              "partitioner a 1; failure_detector c 1");
    EXPECT_EQ(member::without_replicator("partitioner a 1; replicator b 1"), "partitioner a 1");
    EXPECT_EQ(member::without_replicator("partitioner a 1"), "partitioner a 1");
}

TEST(CompatibilityCheck, AJoiningNodeNeedsTheSettingsOfTheReplicatorThatAPlanHasChosen) {
    wire::RosterEntry ours = GossipCluster::entry(1), theirs = GossipCluster::entry(2);
    const std::string released = theirs.parts;
    ours.parts += "; replicator/mine version 1, skip '0'; replicator/simple version 1";
    theirs.parts += "; replicator/mine version 1, skip '2'; replicator/simple version 1";
    ours.epoch = Epoch{3};
    theirs.epoch = Epoch{};
    EXPECT_EQ(member::difference(ours, theirs), "") << "the cluster does not use this replicator";

    member::leave_out_replicator(ours, "mine");
    EXPECT_EQ(member::difference(ours, theirs),
              "replicator/mine has version 1, skip '0' on this node and version 1, skip '2' on the other");
    EXPECT_EQ(member::difference(theirs, ours),
              "replicator/mine has version 1, skip '2' on this node and version 1, skip '0' on the other");
    wire::RosterEntry other = theirs;
    other.epoch = Epoch{3};
    EXPECT_EQ(member::difference(ours, other), "") << "a member checks its own settings when it starts";
    other = theirs;
    other.parts = released;
    EXPECT_EQ(member::difference(ours, other), "") << "an earlier release does not describe its replicators";

    member::leave_out_replicator(ours, "simple");
    EXPECT_EQ(member::difference(ours, theirs), "") << "a later plan has chosen another replicator";
}

TEST(CompatibilityCheck, NodesThatShareAProtocolAreCompatible) {
    wire::RosterEntry ours = GossipCluster::entry(1), theirs = GossipCluster::entry(2);
    ours.protocol_min = 1;
    ours.protocol_max = 2;
    theirs.protocol_min = 2;
    theirs.protocol_max = 3;
    EXPECT_EQ(member::difference(ours, theirs), "");
}

TEST(CompatibilityCheck, NodesWithDifferentPluginsRefuseEachOtherAndLogWhy) {
    GossipCluster cluster(21);
    cluster.move_in_up_to(3);
    wire::RosterEntry odd = GossipCluster::entry(4);
    odd.parts = "partitioner hash_ring 1.0.0; replicator simple 1.0.0";
    cluster.add_node(odd);
    cluster.run(seconds(120));
    for (std::uint64_t node = 1; node <= 3; ++node) {
        EXPECT_FALSE(cluster.at(node).knows(4));
        EXPECT_TRUE(cluster.at(node).lines_with("n4").size() <= 1);
        EXPECT_FALSE(cluster.at(4).knows(node));
    }
    const auto here = cluster.at(1).lines_with("is incompatible with cluster");
    ASSERT_EQ(here.size(), 1u);  // The refusal is logged once, however often node 4 tried.
    EXPECT_NE(here[0].find("partitioner is equal_partitions 1.0.0 on this node and hash_ring 1.0.0 on the other"),
              std::string::npos);
    EXPECT_NE(here[0].find("n4 (0000000000000004) at n4:7"), std::string::npos);
    EXPECT_GT(cluster.at(1).meter.value("member_entries_refused"), 1);
    const auto there = cluster.at(4).lines_with("is incompatible with cluster");
    ASSERT_EQ(there.size(), 1u);
    EXPECT_NE(there[0].find("partitioner is hash_ring 1.0.0 on this node and equal_partitions 1.0.0 on the other"),
              std::string::npos);
}

TEST(CompatibilityCheck, AnIncompatibleMemberIsListedAsRefusedOnlyWhileItRuns) {
    GossipCluster cluster(26);
    cluster.seeds = {"n1:7", "n2:7", "n3:7"};  // The seeds stand for the members that a restarted node remembers.
    cluster.move_in_up_to(3);
    cluster.run(seconds(5));
    ASSERT_TRUE(cluster.all_well());
    wire::RosterEntry odd = GossipCluster::entry(3, 2);
    odd.parts = "partitioner equal_partitions 2.0.0; replicator simple 1.0.0";
    cluster.add_node(odd);
    cluster.run(seconds(60));
    for (std::uint64_t node = 1; node <= 2; ++node) {
        EXPECT_EQ(cluster.at(node).state(3), PeerState::down) << "nothing is sent to it";
        const auto refused = cluster.at(node).members.refused();
        ASSERT_EQ(refused.size(), 1u);
        EXPECT_EQ(refused.begin()->second,
                  "partitioner is equal_partitions 1.0.0 on this node and equal_partitions 2.0.0 on the other");
        EXPECT_TRUE(cluster.at(node).lines_with("is down").empty());
    }
    cluster.kill(3);
    cluster.run(seconds(60));
    EXPECT_TRUE(cluster.at(1).members.refused().empty()) << "it is down now";
    EXPECT_EQ(cluster.at(1).state(3), PeerState::down);
    cluster.add_node(3, 3);
    EXPECT_TRUE(cluster.until([&] { return cluster.all_well(); }, seconds(30))) << "its plugins agree again";
}

TEST(CompatibilityCheck, NodesWithDifferentResolverFormatsRefuseEachOther) {
    GossipCluster cluster(27);
    cluster.seeds = {"n1:7", "n2:7", "n3:7"};
    const auto add = [&](std::uint64_t node, std::uint32_t incarnation, std::uint8_t format) {
        wire::RosterEntry entry = GossipCluster::entry(node, incarnation);
        entry.epoch = Epoch{3};
        entry.formats = {{kit::resolver_tag("mine"), format}};
        cluster.add_node(entry).members.use({"mine"});
    };
    for (std::uint64_t node : {1u, 2u, 3u}) add(node, 1, 1);
    cluster.run(seconds(5));
    ASSERT_TRUE(cluster.all_well());
    add(3, 2, 2);
    cluster.run(seconds(10));
    for (int second = 0; second < 60; ++second) {
        cluster.run(seconds(1));
        for (std::uint64_t node : {1u, 2u}) {
            ASSERT_TRUE(cluster.at(node).members.refused().contains(NodeId{3})) << "at n" << node;
            ASSERT_TRUE(cluster.at(3).members.refused().contains(NodeId{node})) << "n" << node;
        }
    }
    add(3, 3, 1);
    EXPECT_TRUE(cluster.until([&] { return cluster.all_well(); }, seconds(30)));
}

TEST(CompatibilityCheck, ANodeThatKeepsChangingItsGossipEntryCannotFloodTheLog) {
    GossipCluster cluster(25);
    cluster.move_in_up_to(2);
    cluster.run(seconds(5));
    const std::size_t before = cluster.at(1).log.lines().size();
    for (std::uint32_t i = 1; i <= 500; ++i) {
        wire::RosterEntry odd = GossipCluster::entry(7, i);
        odd.parts = "partitioner mine " + std::to_string(i);
        cluster.inject(7, i, 1, wire::GossipDelta{{odd}, {}});
        cluster.inject(8, i, 1, wire::GossipDelta{{GossipCluster::entry(8, i)}, {}});
        cluster.run(milliseconds(40));
    }
    EXPECT_LT(cluster.at(1).log.lines().size() - before, 40u);
    EXPECT_EQ(cluster.at(1).meter.value("member_entries_refused"), 500);
}

TEST(CompatibilityCheck, ARefusedNodeIsAcceptedOnceItIsCompatible) {
    GossipCluster cluster(22);
    cluster.move_in_up_to(2);
    wire::RosterEntry odd = GossipCluster::entry(3);
    odd.parts = "partitioner hash_ring 1.0.0";
    cluster.add_node(odd);
    cluster.run(seconds(10));
    ASSERT_FALSE(cluster.at(1).knows(3));
    cluster.add_node(3, 2);
    EXPECT_TRUE(cluster.until([&] { return cluster.all_well(); }, seconds(10)));
}

TEST(CompatibilityCheck, MalformedGossipAndMessagesFromUnknownNodesAreIgnored) {
    GossipCluster cluster(23);
    cluster.move_in_up_to(2);
    cluster.run(seconds(5));
    const auto with = [](auto change) {
        wire::RosterEntry entry = GossipCluster::entry(50);
        change(entry);
        return entry;
    };
    const std::vector<wire::RosterEntry> garbage{
        with([](auto& e) { e.node = NodeId{0}; }),
        with([](auto& e) { e.name = std::string(1000, 'n'); }),
        with([](auto& e) { e.rack = std::string(256, 'r'); }),
        with([](auto& e) { e.link_at = std::string(301, 'a'); }),
        with([](auto& e) { e.background_at = ""; }),
        with([](auto& e) { e.heartbeat = ~std::uint64_t{0}; }),
        with([](auto& e) { e.protocol_min = 9, e.protocol_max = 1; }),
        with([](auto& e) {
            e.accuses = {NodeId{2}, NodeId{1}};
        }),
        with([](auto& e) { e.accuses.assign(member::accuses_max + 1, NodeId{1}); }),
    };
    for (const wire::RosterEntry& entry : garbage) cluster.inject(50, 1, 1, wire::GossipDelta{{entry}, {}});
    // Send gossip and probe messages from nodes that node 1 does not know.
    cluster.inject(0, 0, 1, wire::GossipDelta{{GossipCluster::entry(51)}, {}});
    cluster.inject(60, 1, 1, wire::GossipDigest{std::vector<wire::RosterMark>(4000)});
    cluster.inject(60, 1, 1, wire::GossipDelta{{}, std::vector<wire::RosterMark>(4000)});
    cluster.inject(60, 1, 1, wire::Probe{wire::Ref{1}, NodeId{2}});
    cluster.inject(60, 1, 1, wire::ProbeResponse{wire::Ref{1}, NodeId{2}, false});
    cluster.run(seconds(5));
    EXPECT_EQ(cluster.at(1).members.standings().size(), 2u);
    EXPECT_EQ(cluster.at(1).meter.value("member_entries_malformed"), static_cast<std::int64_t>(garbage.size()));
    EXPECT_TRUE(cluster.all_well());
}

TEST(CompatibilityCheck, ControlCharactersInGossipAreReplacedInTheLog) {
    GossipCluster cluster(24);
    cluster.add_node(1);
    wire::RosterEntry odd = GossipCluster::entry(50);
    odd.name = "evil\nline";
    odd.parts = "x\ny";
    cluster.inject(50, 1, 1, wire::GossipDelta{{odd}, {}});
    odd = GossipCluster::entry(51);
    odd.name = "evil\nline";
    cluster.inject(51, 1, 1, wire::GossipDelta{{odd}, {}});
    cluster.run(seconds(1));
    EXPECT_EQ(cluster.at(1).lines_with("evil?line").size(), 2u);
    EXPECT_TRUE(cluster.at(1).lines_with("\n").empty());
}

TEST(CompatibilityCheck, TheMembershipListLimitsNodesKnownOnlyThroughOthers) {
    GossipCluster cluster(25);
    cluster.move_in_up_to(2);
    cluster.run(seconds(5));
    for (std::uint64_t first = 1000; first < 6000; first += 500) {
        wire::GossipDelta many;
        for (std::uint64_t node = first; node < first + 500; ++node) many.entries.push_back(GossipCluster::entry(node));
        cluster.inject(2, 1, 1, many);
    }
    cluster.run(seconds(1));
    EXPECT_EQ(cluster.at(1).members.standings().size(), 2 + member::spoken_of_max) << "these are only spoken of";
    EXPECT_EQ(cluster.at(1).meter.value("member_rejected"), 5000 - static_cast<std::int64_t>(member::spoken_of_max));
    EXPECT_EQ(cluster.at(1).state(2), PeerState::alive);
}

}  // namespace
}  // namespace ashlar::test
