// When a detector alone is enough to mark a peer down, and when it is not.
#include "member/down_verdict.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "gossip_cluster.h"

namespace ashlar::test {
namespace {

/// Node 1 judges node 2; nodes 3 and 4 are the others.
class Verdict : public ::testing::Test {
protected:
    Verdict() : roster(GossipCluster::entry(1), seconds(1)) {
        for (std::uint64_t node = 2; node <= 4; ++node)
            roster.take(GossipCluster::entry(node), member::Source::own, Instant{100});
        for (auto& [node, known] : roster.peers) known.proven = true;
    }
    member::PeerRecord& of(std::uint64_t node) { return *roster.find(NodeId{node}); }
    void condemn(std::uint64_t node, std::vector<Channel> against) {
        of(node).own.state = PeerState::down;
        of(node).own.against = std::move(against);
    }
    PeerState of_two(bool lenient = false, Instant fresh_from = Instant{50}) {
        member::gather_accusers(roster, fresh_from);
        return member::verdict(roster, NodeId{2}, of(2), lenient);
    }
    member::Roster roster;
};

TEST_F(Verdict, OneObserverOnlySuspectsWhileAnotherWitnessLives) {
    condemn(2, {Channel::gossip, Channel::probe, Channel::indirect, Channel::data_path});
    EXPECT_EQ(of_two(), PeerState::suspect);
    condemn(3, {Channel::gossip});
    EXPECT_EQ(of_two(), PeerState::suspect);  // node 4 has not reported it
    condemn(4, {Channel::gossip});
    EXPECT_EQ(of_two(), PeerState::down);
}

TEST_F(Verdict, WithoutOtherWitnessesItTakesTwoChannelsOfOnesOwn) {
    condemn(3, {});
    condemn(4, {});
    condemn(2, {Channel::gossip});
    EXPECT_EQ(of_two(), PeerState::suspect);
    condemn(2, {Channel::gossip, Channel::word});
    EXPECT_EQ(of_two(), PeerState::suspect);
    condemn(2, {Channel::gossip, Channel::gossip});
    EXPECT_EQ(of_two(), PeerState::suspect);
    condemn(2, {Channel::gossip, Channel::probe});
    EXPECT_EQ(of_two(), PeerState::down);
}

TEST_F(Verdict, ASecondObserverMakesItDown) {
    condemn(2, {Channel::gossip});
    of(4).entry.accuses = {NodeId{2}};
    EXPECT_EQ(of_two(), PeerState::down);
    EXPECT_EQ(member::reasons(of(2)), "no response to gossip; suspected by 0000000000000004");
}

TEST_F(Verdict, AnAccuserMustBeBelievedAndItsWordFresh) {
    condemn(2, {Channel::gossip});
    of(4).entry.accuses = {NodeId{2}};
    EXPECT_EQ(of_two(false, Instant{100}), PeerState::suspect);  // its entry is not newer than that
    of(4).own.state = PeerState::suspect;
    EXPECT_EQ(of_two(), PeerState::suspect);
    of(4).own.state = PeerState::slow;
    EXPECT_EQ(of_two(), PeerState::down);
}

TEST_F(Verdict, ANodeCannotAccuseItself) {
    of(2).entry.accuses = {NodeId{2}};
    member::gather_accusers(roster, Instant{50});
    EXPECT_TRUE(of(2).accusers.empty());
}

TEST_F(Verdict, AccusationsAloneCondemnNobodyWhoIsHeard) {
    for (std::uint64_t node : {3u, 4u}) of(node).entry.accuses = {NodeId{2}};
    EXPECT_EQ(of_two(), PeerState::alive);
    of(2).own.state = PeerState::slow;
    EXPECT_EQ(of_two(), PeerState::slow);
    of(2).own.state = PeerState::suspect;
    EXPECT_EQ(of_two(), PeerState::suspect);
    // A node known only through others is trusted less.
    of(2).own.state = PeerState::alive;
    of(2).proven = false;
    EXPECT_EQ(of_two(), PeerState::suspect);
    for (std::uint64_t node : {3u, 4u}) of(node).entry.accuses.clear();
    EXPECT_EQ(of_two(), PeerState::alive);
}

TEST_F(Verdict, WhoWasAwayCondemnsNobodyAnewAndAcquitsNobody) {
    condemn(2, {Channel::gossip});
    of(4).entry.accuses = {NodeId{2}};
    EXPECT_EQ(of_two(true), PeerState::suspect);
    of(2).state = PeerState::down;
    EXPECT_EQ(of_two(true), PeerState::down);
}

TEST_F(Verdict, DownLastsUntilThereIsLife) {
    condemn(2, {Channel::gossip});
    of(2).state = PeerState::down;
    EXPECT_EQ(of_two(), PeerState::down);  // the accuser is down, but that is no sign of life
    of(2).own.state = PeerState::alive;
    EXPECT_EQ(of_two(), PeerState::alive);
}

TEST_F(Verdict, ItsOwnWordThatItStopsIsASource) {
    of(2).entry.stopping = true;
    EXPECT_EQ(of_two(), PeerState::suspect);
    condemn(2, {Channel::gossip});
    EXPECT_EQ(of_two(), PeerState::down);
    EXPECT_EQ(member::reasons(of(2)), "no response to gossip; it is stopping");
}

}  // namespace
}  // namespace ashlar::test
