// When a detector alone is enough to mark a peer down, and when it is not.
#include "member/down_verdict.h"

#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "gossip_cluster.h"
#include "member/heartbeat_digest.h"

namespace ashlar::test {
namespace {

/// Node 1 judges node 2; nodes 3 and 4 are the others.
class Verdict : public ::testing::Test {
protected:
    Verdict() : roster(GossipCluster::entry(1), seconds(1)) {
        for (std::uint64_t node = 2; node <= 4; ++node)
            roster.merge(GossipCluster::entry(node), member::Source::own, Instant{100});
        for (member::Peer& peer : roster.peers) peer.proven = true;
    }
    member::Peer& of(std::uint64_t node) { return *roster.find(NodeId{node}); }
    void condemn(std::uint64_t node, std::vector<Channel> against) {
        of(node).set_opinion(Opinion{PeerState::down, {}, 0, std::move(against)});
    }
    void accuse(std::uint64_t by, std::vector<NodeId> nodes) {
        wire::RosterEntry entry = of(by).entry();
        ++entry.heartbeat;
        entry.accuses = std::move(nodes);
        roster.merge(entry, member::Source::own, Instant{100});
    }
    PeerState of_two(bool lenient = false, Instant fresh_from = Instant{50}) {
        member::gather_accusers(roster, fresh_from);
        return member::verdict(roster, of(2), lenient);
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
    accuse(4, {NodeId{2}});
    EXPECT_EQ(of_two(), PeerState::down);
    EXPECT_EQ(member::reasons(*of(2).record), "no response to gossip; suspected by 0000000000000004");
}

TEST_F(Verdict, AnAccuserMustBeBelievedAndItsWordFresh) {
    condemn(2, {Channel::gossip});
    accuse(4, {NodeId{2}});
    EXPECT_EQ(of_two(false, Instant{100}), PeerState::suspect);  // its entry is not newer than that
    of(4).opinion = PeerState::suspect;
    EXPECT_EQ(of_two(), PeerState::suspect);
    of(4).opinion = PeerState::slow;
    EXPECT_EQ(of_two(), PeerState::down);
}

TEST_F(Verdict, AnAccusationDoesNotCountWhileItsAuthorHasLaterNews) {
    condemn(2, {Channel::gossip});
    accuse(4, {NodeId{2}});
    member::merge_heartbeats(roster, {{NodeId{4}, 5, 1, 4, 0}}, Instant{100});
    EXPECT_EQ(of_two(), PeerState::down);
    member::merge_heartbeats(roster, {{NodeId{4}, 6, 1, 0, 5}}, Instant{100});
    EXPECT_EQ(of_two(), PeerState::suspect) << "the news may be that it has withdrawn the accusation";
}

TEST_F(Verdict, ANodeCannotAccuseItself) {
    accuse(2, {NodeId{2}});
    member::gather_accusers(roster, Instant{50});
    EXPECT_TRUE(of(2).record->accusers.empty());
}

TEST_F(Verdict, AccusationsAloneCondemnNobodyWhoIsHeard) {
    for (std::uint64_t node : {3u, 4u}) accuse(node, {NodeId{2}});
    EXPECT_EQ(of_two(), PeerState::alive);
    of(2).opinion = PeerState::slow;
    EXPECT_EQ(of_two(), PeerState::slow);
    of(2).opinion = PeerState::suspect;
    EXPECT_EQ(of_two(), PeerState::suspect);
    // A node known only through others is trusted less.
    of(2).opinion = PeerState::alive;
    of(2).proven = false;
    EXPECT_EQ(of_two(), PeerState::suspect);
    for (std::uint64_t node : {3u, 4u}) accuse(node, {});
    EXPECT_EQ(of_two(), PeerState::alive);
}

TEST_F(Verdict, WhoWasAwayCondemnsNobodyAnewAndAcquitsNobody) {
    condemn(2, {Channel::gossip});
    accuse(4, {NodeId{2}});
    EXPECT_EQ(of_two(true), PeerState::suspect);
    of(2).state = PeerState::down;
    EXPECT_EQ(of_two(true), PeerState::down);
}

TEST_F(Verdict, DownLastsUntilThereIsLife) {
    condemn(2, {Channel::gossip});
    of(2).state = PeerState::down;
    EXPECT_EQ(of_two(), PeerState::down);  // the accuser is down, but that is no sign of life
    of(2).opinion = PeerState::alive;
    EXPECT_EQ(of_two(), PeerState::alive);
}

TEST_F(Verdict, ItsOwnWordThatItStopsIsASource) {
    of(2).record->entry.stopping = true;
    EXPECT_EQ(of_two(), PeerState::suspect);
    condemn(2, {Channel::gossip});
    EXPECT_EQ(of_two(), PeerState::down);
    EXPECT_EQ(member::reasons(*of(2).record), "no response to gossip; it is stopping");
}

}  // namespace
}  // namespace ashlar::test
