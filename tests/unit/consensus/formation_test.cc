// How the first ring is made.
#include <gtest/gtest.h>

#include <algorithm>

#include "consensus_cluster.h"
#include "kit/text.h"

namespace ashlar::test {
namespace {

bool logged(TestNode& voter, const char* piece) {
    for (const auto& [level, line] : voter.host->log().lines())
        if (line.find(piece) != std::string::npos) return true;
    return false;
}

TEST(Formation, InWhateverOrderTheyCome) {
    const std::vector<std::int64_t> gaps{0, 300, 900, 2'500};
    std::vector<std::size_t> order{0, 1, 2};
    std::uint64_t seed = 0;
    do {
        for (std::int64_t first : gaps) {
            for (std::int64_t second : gaps) {
                ConsensusCluster all(++seed);
                for (int i = 0; i < 3; ++i) all.add(3);
                all.seated[order[0]]->start();
                all.pass(milliseconds(first));
                all.seated[order[1]]->start();
                all.pass(milliseconds(second));
                EXPECT_TRUE(all.truths.empty()) << "two of three make no ring";
                all.seated[order[2]]->start();
                ASSERT_TRUE(all.pass_until([&] { return all.united(); }, seconds(30))) << "seed " << seed;
                EXPECT_EQ(all.newest().epoch().value, 1u);
                EXPECT_EQ(all.newest().ring.members.size(), 3u);
                EXPECT_NE(all.newest().origin, 0u);
                EXPECT_EQ(all.seated[0]->gazette.self().epoch.value, 1u);
            }
        }
    } while (std::next_permutation(order.begin(), order.end()));
}

TEST(Formation, ASlowFounderHindersNobody) {
    ConsensusCluster all(1);
    for (int i = 0; i < 3; ++i) all.add(3);
    for (auto& voter : all.seated)
        for (auto& other : all.seated)
            if (other != voter) voter->gazette.slow.insert(other->id);
    for (auto& voter : all.seated) voter->start();
    EXPECT_TRUE(all.pass_until([&] { return all.united(); }, seconds(30)));
}

TEST(Formation, PassesThroughCrashesAtEveryStore) {
    std::uint64_t crashes = 0;
    for (std::uint64_t seed = 1; seed <= 150; ++seed) {
        ConsensusCluster all(seed);
        all.faults.crash = 400'000;
        all.faults.loss = 100'000;
        all.faults.repeat = 100'000;
        all.faults.delay = milliseconds(80);
        for (int i = 0; i < 3; ++i) all.add(3);
        for (auto& voter : all.seated) voter->start();
        all.pass_until([&] { return all.united(); }, seconds(60));
        crashes += all.crashes;
        all.calm();
        ASSERT_TRUE(all.pass_until([&] { return all.united(); }, seconds(60))) << "seed " << seed;
        EXPECT_EQ(all.truths.size(), 1u);
    }
    EXPECT_GT(crashes, 100u);
}

TEST(Formation, MoreThanExpectedMakeNoneAndSayWhy) {
    ConsensusCluster all(1);
    for (int i = 0; i < 4; ++i) all.add(3);
    for (auto& voter : all.seated) voter->start();
    all.pass(seconds(30));
    EXPECT_TRUE(all.truths.empty());
    for (auto& voter : all.seated) {
        EXPECT_TRUE(logged(*voter, "cluster.initial_size is 3, but 4 new nodes")) << voter->name;
        EXPECT_EQ(voter->state().vote.epoch.value, 0u) << "nobody is bound";
    }
    all.seated[1]->crash();
    EXPECT_TRUE(all.pass_until([&] { return all.united(); }, seconds(60))) << "the surplus node is gone";
}

TEST(Formation, WhoExpectsAnotherNumberIsNamedOnBothSides) {
    ConsensusCluster all(1);
    for (std::uint32_t expect : {3u, 3u, 5u}) all.add(expect);
    for (auto& voter : all.seated) voter->start();
    all.pass(seconds(20));
    EXPECT_TRUE(all.truths.empty()) << "two of three who agree are not enough";
    EXPECT_TRUE(
        logged(*all.seated[0], "expects 5 nodes, but this node expects 3. Set cluster.initial_size to the same value"));
    EXPECT_TRUE(
        logged(*all.seated[2], "expects 3, but this node expects 5. Set cluster.initial_size to the same value"));
    for (auto& voter : all.seated) {
        EXPECT_NE(voter->consensus->problem().find("Set cluster.initial_size to the same value"), std::string::npos)
            << voter->name;
        EXPECT_EQ(voter->state().vote.epoch.value, 0u) << "nobody is bound";
    }
    EXPECT_NE(all.seated[0]->consensus->problem().find(all.seated[2]->name), std::string::npos);
    all.seated[2]->crash();
    all.seated[2]->expect = 3;
    all.seated[2]->start();
    EXPECT_TRUE(all.pass_until([&] { return all.united(); }, seconds(30)));
    for (auto& voter : all.seated) EXPECT_EQ(voter->gazette.self().expect, 0u) << "it has a ring";
}

TEST(Formation, NodesThatShareANameMakeNoRingUntilEachHasItsOwn) {
    ConsensusCluster all(1);
    for (int i = 0; i < 3; ++i) all.add(3).name = "node1";
    all.seated[2]->name = "other";
    for (auto& voter : all.seated) voter->start();
    all.pass(seconds(20));
    EXPECT_TRUE(all.truths.empty());
    for (auto& voter : all.seated) {
        EXPECT_TRUE(logged(*voter, "2 nodes are named node1 (000000000000000a at ")) << voter->name;
        EXPECT_NE(voter->consensus->problem().find("Give each node a unique node.name"), std::string::npos)
            << voter->name;
        EXPECT_EQ(voter->state().vote.epoch.value, 0u) << "nobody is bound";
    }
    all.seated[1]->crash();
    all.seated[1]->name = "node2";
    all.seated[1]->start();
    EXPECT_TRUE(all.pass_until([&] { return all.united(); }, seconds(30)));
}

TEST(Formation, WhoSeesOthersThanTheRestIsNamed) {
    ConsensusCluster all(1);
    for (int i = 0; i < 3; ++i) all.add(3);
    all.seated[2]->gazette.unseen.insert(all.seated[1]->id);
    for (auto& voter : all.seated) voter->start();
    all.pass(seconds(5));
    EXPECT_EQ(all.seated[0]->consensus->problem(), "") << "it may be a matter of gossip";
    all.pass(seconds(15));
    EXPECT_TRUE(all.truths.empty());
    const std::string problem = all.seated[0]->consensus->problem();
    EXPECT_NE(problem.find("do not see the same"), std::string::npos) << problem;
    EXPECT_NE(problem.find(all.seated[2]->name + " ("), std::string::npos) << problem;
    EXPECT_EQ(problem.find(all.seated[1]->name + " ("), std::string::npos) << problem;
    all.seated[2]->gazette.unseen.clear();
    EXPECT_TRUE(all.pass_until([&] { return all.united(); }, seconds(30)));
}

TEST(Formation, ALateComerIsToldThatItIsNotInTheRing) {
    ConsensusCluster all(1);
    for (int i = 0; i < 4; ++i) all.add(3);
    for (int i = 0; i < 3; ++i) all.seated[static_cast<std::size_t>(i)]->start();
    ASSERT_TRUE(all.pass_until([&] { return all.united(); }, seconds(30)));
    all.seated[3]->start();
    all.pass(seconds(20));
    EXPECT_EQ(all.seated[3]->agreed().epoch().value, 0u);
    EXPECT_NE(all.seated[3]->consensus->problem().find("not a member of the cluster"), std::string::npos);
}

TEST(Formation, TwoRingsOfOneNameTellEachOther) {
    ConsensusCluster all(1);
    for (int i = 0; i < 2; ++i) {
        TestNode& voter = all.add();
        all.found({&voter}, 50 + static_cast<std::uint64_t>(i));
    }
    for (auto& voter : all.seated) {
        voter->noted = false;
        voter->start();
    }
    all.pass(seconds(10));
    for (auto& voter : all.seated) {
        EXPECT_NE(voter->consensus->problem().find("belongs to a different cluster"), std::string::npos) << voter->name;
        EXPECT_EQ(voter->agreed().ring.members.size(), 1u);
    }
}

TEST(Formation, AFounderThatLostItsDiskIsNotReplacedInTheList) {
    std::uint64_t bound_seen = 0;
    for (std::uint64_t seed = 1; seed <= 20; ++seed) {
        ConsensusCluster all(seed);
        for (int i = 0; i < 4; ++i) all.add(3);
        for (std::size_t i = 0; i < 3; ++i) all.seated[i]->start();
        auto bound = [&] { return all.seated[1]->up && all.seated[1]->state().vote.epoch.value == 1; };
        ASSERT_TRUE(all.pass_until(bound, seconds(30)));
        if (!all.truths.empty()) continue;
        ++bound_seen;
        // The third node is lost before the others can know whether it voted, and a new node replaces it.
        all.seated[2]->crash();
        all.seated[3]->start();
        all.pass(seconds(40));
        for (const auto& [epoch, bytes] : all.truths) {
            auto made = ledger::decode_agreed(bytes);
            EXPECT_EQ(made->ring.member(all.seated[3]->id), nullptr) << "seed " << seed;
        }
        if (all.truths.empty()) {
            EXPECT_NE(all.seated[1]->consensus->problem().find("a different set of initial nodes"), std::string::npos);
        }
    }
    EXPECT_GT(bound_seen, 5u);
}

}  // namespace
}  // namespace ashlar::test
