// How roster entries spread.
#include <gtest/gtest.h>

#include "gossip_cluster.h"
#include "wire/codec.h"

namespace ashlar::test {
namespace {

TEST(Gossip, EveryoneLearnsEveryoneThroughOneSeed) {
    GossipCluster cluster(1);
    cluster.move_in_up_to(5);
    const auto took = cluster.until([&] { return cluster.all_well(); }, seconds(10));
    ASSERT_TRUE(took);
    EXPECT_LE(took->us, seconds(3).us);
    for (std::uint64_t node = 1; node <= 5; ++node) {
        EXPECT_EQ(cluster.at(node).members.standings().size(), 5u);
        EXPECT_EQ(cluster.at(node).members.peer(NodeId{3}, port::Channel::link).address, "n3:6");
        EXPECT_EQ(cluster.at(node).members.peer(NodeId{3}, port::Channel::background).address, "n3:7");
    }
}

TEST(Gossip, AHundredNodesMeetInFewRounds) {
    GossipCluster cluster(2);
    cluster.move_in_up_to(100);
    const auto took = cluster.until(
        [&] { return cluster.at(100).members.standings().size() == 100 && cluster.all_well(); }, seconds(30));
    ASSERT_TRUE(took);
    EXPECT_LE(took->us, seconds(10).us);
    // They stay alive: every heartbeat reaches every node in time.
    cluster.run(seconds(15));
    EXPECT_TRUE(cluster.all_well());
    EXPECT_LT(cluster.largest(), 64u * 1024);
}

TEST(Gossip, WhatANodeSaysOfItselfReachesAll) {
    GossipCluster cluster(3);
    cluster.move_in_up_to(4);
    cluster.run(seconds(5));
    cluster.at(2).members.self().load_milli = 700;
    cluster.at(2).members.self().epoch = Epoch{9};
    const auto took = cluster.until(
        [&] {
            for (std::uint64_t node : {1u, 3u, 4u})
                if (cluster.at(node).members.entry(NodeId{2})->load_milli != 700) return false;
            return true;
        },
        seconds(10));
    ASSERT_TRUE(took);
    EXPECT_EQ(cluster.at(4).members.entry(NodeId{2})->epoch, Epoch{9});
}

TEST(Gossip, WhatAnOlderNodeCannotPassOnStaysAsItWasKnown) {
    GossipCluster cluster(7);
    wire::RosterEntry older = GossipCluster::entry(1);
    older.protocol_max = wire::protocol_min;
    cluster.add_node(older);
    cluster.add_node(2);
    cluster.add_node(3);
    cluster.at(3).members.self().resources = {.is_reported = true, .disk_reads = 7};
    cluster.at(3).members.self().received_bytes_per_second = 8;
    ASSERT_TRUE(cluster.until([&] { return cluster.all_well(); }, seconds(10)));
    cluster.run(seconds(10));
    EXPECT_EQ(cluster.at(2).members.entry(NodeId{3})->resources.disk_reads, 7u);
    EXPECT_EQ(cluster.at(1).members.entry(NodeId{3})->resources.disk_reads, 0u) << "it is told in its own protocol";
    // From now on node 2 hears of node 3 only through node 1.
    cluster.cut_both(2, 3);
    for (int second = 0; second < 5; ++second) {
        cluster.run(seconds(1));
        EXPECT_EQ(cluster.at(2).members.entry(NodeId{3})->resources.disk_reads, 7u);
        EXPECT_EQ(cluster.at(2).members.entry(NodeId{3})->received_bytes_per_second, 8u);
    }
}

TEST(Gossip, WhoComesBackIsAnsweredByAnySeedThatLives) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        GossipCluster cluster(seed);
        cluster.seeds = {"n1:7", "n2:7", "n3:7", "n4:7", "n5:7"};
        cluster.move_in_up_to(5);
        cluster.run(seconds(10));
        for (std::uint64_t node : {1u, 2u, 4u}) cluster.kill(node);
        cluster.add_node(3, 2);
        EXPECT_TRUE(cluster.until([&] { return cluster.at(3).knows(5); }, seconds(1))) << seed;
    }
}

TEST(Gossip, IslandsWithDifferentSeedsMeet) {
    GossipCluster cluster(4);
    cluster.seeds = {"n1:7"};
    cluster.add_node(1);
    cluster.add_node(2);
    cluster.seeds = {"n3:7", "n1:7"};
    cluster.add_node(3);
    cluster.add_node(4);
    ASSERT_TRUE(cluster.until([&] { return cluster.all_well(); }, seconds(60)));
}

TEST(Gossip, HalvesOfAHealedNetworkMeetWithoutSeeds) {
    GossipCluster cluster(5);
    cluster.move_in_up_to(6);
    cluster.run(seconds(5));
    ASSERT_TRUE(cluster.all_well());
    for (std::uint64_t a : {1u, 2u, 3u})
        for (std::uint64_t b : {4u, 5u, 6u}) cluster.cut_both(a, b);
    cluster.run(seconds(40));
    for (std::uint64_t a : {1u, 2u, 3u})
        for (std::uint64_t b : {4u, 5u, 6u}) {
            EXPECT_EQ(cluster.at(a).state(b), PeerState::down);
            EXPECT_EQ(cluster.at(b).state(a), PeerState::down);
        }
    cluster.heal();
    EXPECT_TRUE(cluster.until([&] { return cluster.all_well(); }, seconds(30)));
}

TEST(Gossip, ALateWordOfAnEarlierTimeChangesNothing) {
    GossipCluster cluster(6);
    cluster.move_in_up_to(3);
    cluster.run(seconds(5));
    wire::RosterEntry old = *cluster.at(1).members.entry(NodeId{3});
    cluster.run(seconds(5));
    old.link_at = "elsewhere:6";
    old.accuses = {NodeId{2}};
    cluster.inject(2, 1, 1, wire::GossipDelta{{old}, {}});
    cluster.run(milliseconds(30));
    EXPECT_EQ(cluster.at(1).members.entry(NodeId{3})->link_at, "n3:6");
    EXPECT_GT(cluster.at(1).members.entry(NodeId{3})->heartbeat, old.heartbeat);
}

TEST(Gossip, ANodeGoesOnCountingAfterACleanRestart) {
    GossipCluster cluster(7);
    cluster.move_in_up_to(3);
    cluster.run(seconds(60));
    const std::uint64_t counted = cluster.at(1).members.entry(NodeId{3})->heartbeat;
    wire::RosterEntry self = GossipCluster::entry(3);
    self.link_at = "n3:66";
    cluster.add_node(self);
    const auto took =
        cluster.until([&] { return cluster.at(1).members.entry(NodeId{3})->link_at == "n3:66"; }, seconds(10));
    ASSERT_TRUE(took);
    EXPECT_GT(cluster.at(1).members.entry(NodeId{3})->heartbeat, counted);
    cluster.run(seconds(60));
    EXPECT_TRUE(cluster.all_well());
    EXPECT_EQ(cluster.at(3).meter.value("member_duplicate_names"), 0);
}

TEST(Gossip, WhoHasMovedIsNotSoughtAtItsOldAddressAgain) {
    GossipCluster cluster(21);
    cluster.move_in_up_to(3);
    cluster.run(seconds(20));
    // Node 1 misses the last seconds of node 3 at its old address, which node 2 has heard.
    cluster.cut_both(1, 2);
    cluster.cut_both(1, 3);
    cluster.run(seconds(5));
    cluster.kill(3);
    cluster.heal();
    cluster.cut_both(1, 2);
    cluster.cut_both(2, 3);
    // It goes on in the same life, since nobody answered it at its start, and node 1 is the first that it reaches.
    wire::RosterEntry self = GossipCluster::entry(3);
    self.link_at = "n3:66";
    self.background_at = "n3:77";
    cluster.add_node(self);
    const auto is_sought_there = [&] { return cluster.at(1).members.entry(NodeId{3})->link_at == "n3:66"; };
    ASSERT_TRUE(cluster.until(is_sought_there, seconds(10)));
    cluster.heal();
    EXPECT_FALSE(cluster.until([&] { return !is_sought_there(); }, seconds(20)));
}

TEST(Gossip, WordsOfBeforeARestartThatComeLateAreNoSecondProcess) {
    GossipCluster cluster(17);
    cluster.move_in_up_to(4);
    cluster.run(seconds(100));
    // Node 3 restarts while it is cut off, and its heartbeat rises for a while before the others hear of it.
    for (std::uint64_t a : {1u, 2u, 4u}) cluster.cut_both(a, 3);
    cluster.announce_stop(3);
    cluster.add_node(3);
    cluster.run(seconds(60));
    cluster.heal();
    EXPECT_TRUE(cluster.until([&] { return cluster.all_well(); }, seconds(60)));
    cluster.run(seconds(30));
    EXPECT_TRUE(cluster.at(3).lines_with("another process").empty());
    EXPECT_EQ(cluster.at(3).meter.value("member_duplicate_names"), 0);
}

TEST(Gossip, ASecondProcessWithOnesIdentityIsReported) {
    GossipCluster cluster(8);
    cluster.move_in_up_to(3);
    cluster.run(seconds(5));
    // A copy of node 3's data directory was started elsewhere, with a later incarnation.
    wire::RosterEntry copy = GossipCluster::entry(3, 2);
    copy.background_at = "copy:7";
    cluster.inject(3, 2, 1, wire::GossipDelta{{copy}, {}});
    cluster.run(seconds(10));
    const auto lines = cluster.at(3).lines_with("another process is running with the identity of this node");
    ASSERT_EQ(lines.size(), 1u);
    EXPECT_NE(lines[0].find("n3 (0000000000000003)"), std::string::npos);
    EXPECT_GT(cluster.at(3).meter.value("member_duplicate_names"), 0);
}

TEST(Gossip, ASecondProcessInTheSameLifeIsReported) {
    GossipCluster cluster(9);
    cluster.move_in_up_to(3);
    cluster.run(seconds(60));
    wire::RosterEntry copy = GossipCluster::entry(3);
    for (copy.heartbeat = 1000; copy.heartbeat < 6000; copy.heartbeat += 1000) {
        cluster.inject(3, 1, 1, wire::GossipDelta{{copy}, {}});
        cluster.run(seconds(10));
    }
    EXPECT_EQ(cluster.at(3).lines_with("another process").size(), 1u);
}

TEST(Gossip, BothOfOneIdentityNameWhereTheOtherIs) {
    GossipCluster cluster(18);
    cluster.move_in_up_to(3);
    cluster.run(seconds(5));
    EXPECT_TRUE(cluster.at(3).members.duplicate_problem().empty());
    // The copy sends to node 3 itself, repeatedly, with incarnation 0, as a process that does not take part.
    wire::RosterEntry copy = GossipCluster::entry(3, 0);
    copy.background_at = "copy:7";
    for (int times = 0; times < 5; ++times) {
        cluster.inject(3, 0, 3, wire::GossipDelta{{copy}, {}});
        cluster.run(seconds(1));
    }
    const std::string problem = cluster.at(3).members.duplicate_problem();
    EXPECT_NE(problem.find("copy:7"), std::string::npos) << problem;
    EXPECT_NE(problem.find("n3:7"), std::string::npos) << problem;
    EXPECT_EQ(cluster.at(3).lines_with("another process").size(), 1u);
    EXPECT_FALSE(cluster.at(3).members.is_superseded()) << "the other one stands aside";
    EXPECT_TRUE(cluster.all_well());
    cluster.run(seconds(15));
    EXPECT_TRUE(cluster.at(3).members.duplicate_problem().empty()) << "it is gone";
}

TEST(Gossip, OfTwoThatBeganTheSameLifeOneNamesNoVersions) {
    for (const char* place : {"a:7", "z:7"}) {
        GossipCluster cluster(19);
        cluster.move_in_up_to(3);
        cluster.run(seconds(5));
        wire::RosterEntry copy = GossipCluster::entry(3);
        copy.background_at = place;
        cluster.inject(3, 1, 3, wire::GossipDelta{{copy}, {}});
        cluster.run(seconds(1));
        EXPECT_EQ(cluster.at(3).members.is_superseded(), place[0] == 'a') << "the other decides the same";
    }
}

TEST(Gossip, WhoWasNotConfirmedHearsFromOthersThatItsDiskIsAnOlderCopy) {
    GossipCluster cluster(20);
    cluster.move_in_up_to(3);
    cluster.run(seconds(5));
    cluster.kill(3);
    cluster.is_confirmed = false;
    EXPECT_TRUE(cluster.add_node(3).members.later_incarnations().empty());
    cluster.run(seconds(5));
    EXPECT_TRUE(cluster.at(3).members.later_incarnations().empty()) << "they remember the life it names";
    cluster.kill(3);
    cluster.is_confirmed = true;
    cluster.add_node(3, 6);
    cluster.run(seconds(5));
    cluster.kill(3);
    cluster.is_confirmed = false;
    cluster.add_node(3, 4);
    const auto& later = cluster.at(3).members.later_incarnations();
    ASSERT_TRUE(cluster.until([&] { return !later.empty(); }, seconds(5)));
    EXPECT_EQ(later.begin()->second, 6u);
    EXPECT_EQ(cluster.at(3).members.live_peers(), 2u);
}

TEST(Gossip, WhoIsDownAndHasNoPlaceInTheRingIsForgottenByAll) {
    GossipCluster cluster(21);
    cluster.move_in_up_to(5);
    cluster.run(seconds(10));
    Ring ring;
    ring.epoch = Epoch{1};
    for (std::uint64_t node : {1u, 2u, 3u, 4u}) ring.members.push_back(Member{NodeId{node}, "east", "r1", 1});
    const wire::RosterEntry late = *cluster.at(1).members.entry(NodeId{5});
    cluster.kill(4);
    cluster.kill(5);
    // Node 3 is of an older version, which forgets no node.
    cluster.watch = [&] {
        for (std::uint64_t node : {1u, 2u}) cluster.at(node).members.keep_to(ring, cluster.now(node));
    };
    cluster.run(seconds(90));
    for (std::uint64_t node : {1u, 2u}) {
        EXPECT_FALSE(cluster.at(node).knows(5));
        EXPECT_TRUE(cluster.at(node).knows(4)) << "members stay";
        EXPECT_EQ(cluster.at(node).lines_with("n5 (0000000000000005) was discovered").size(), 1u) << "nor comes back";
    }
    EXPECT_TRUE(cluster.at(3).knows(5));
    cluster.inject(3, 1, 1, wire::GossipDelta{{late}, {}});
    cluster.run(milliseconds(50));
    EXPECT_FALSE(cluster.at(1).knows(5));
    cluster.add_node(5);
    EXPECT_TRUE(cluster.until([&] { return cluster.at(1).knows(5) && cluster.at(2).knows(5); }, seconds(10)));
}

TEST(Gossip, AsItselfASeedANodeTalksToOthersOnly) {
    GossipCluster cluster(10);
    cluster.move_in_up_to(2);
    cluster.run(seconds(30));
    EXPECT_TRUE(cluster.said(1, 1).empty());
    EXPECT_FALSE(cluster.said(1, 2).empty());
}

TEST(Gossip, MoreThanOneMessageHoldsComesInTurns) {
    GossipCluster cluster(11);
    cluster.seeds = {};
    cluster.add_node(1);
    cluster.seeds = {"n1:7"};
    // Node 1 knows many nodes, all with long texts.
    wire::GossipDelta many;
    for (std::uint64_t node = 100; node < 1300; ++node) {
        wire::RosterEntry entry = GossipCluster::entry(node);
        entry.name += std::string(200, 'x');
        entry.rack = std::string(250, 'y');
        entry.datacentre = std::string(250, 'z');
        entry.clients_at = entry.link_at = std::string(290, 'a');
        many.entries.push_back(entry);
    }
    cluster.inject(99, 1, 1, many);
    cluster.run(milliseconds(30));
    EXPECT_EQ(cluster.at(1).members.standings().size(), 1201u);
    const std::size_t whispered = cluster.largest();
    EXPECT_GT(whispered, 64u * 1024);
    GossipCluster late(12);
    late.seeds = {};
    late.add_node(1);
    late.seeds = {"n1:7"};
    late.add_node(2);
    // The same entries in messages of a valid size, so that largest() measures what the nodes send.
    for (std::size_t i = 0; i < many.entries.size(); i += 40) {
        wire::GossipDelta some;
        for (std::size_t j = i; j < i + 40; ++j) some.entries.push_back(many.entries[j]);
        late.inject(99, 1, 1, some);
    }
    EXPECT_TRUE(late.until([&] { return late.at(2).members.standings().size() == 1202u; }, seconds(200)));
    EXPECT_LT(late.largest(), 64u * 1024);
}

}  // namespace
}  // namespace ashlar::test
